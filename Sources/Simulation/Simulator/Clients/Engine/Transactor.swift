import Environment
import KafkaRecords
import Storage
import TransactionCoordinator

/// Writes transactions to several partitions and acts as its own coordinator. It sends each partition the marker, often more than once.
final class Transactor: SimulatedClient {
    /// The sequential work for one partition.
    private struct Branch {
        var group: RaftGroupID
        var leader = LeaderGuess()
        var sequence: Int32 = 0
        var batches: [[String]] = []
        /// How many more times the marker must be sent successfully.
        var outcomes = 0
        /// Whether to send a batch for a transaction that has already ended.
        var isLate = false
        var asked: (number: UInt64, deadline: Int64)?
        /// How many markers the partition must have at the end.
        var markers = 0
    }

    private let index: Int
    private let transactionsMax: UInt64
    private var random: SeededRandom
    private var branches: [Branch]
    private var number: UInt64 = 0
    private var epoch: Int16 = 0
    /// The marker that is being written; nil if the transaction is open or there is none.
    private var end: TransactionEnd?
    private var isOpen = false
    /// A batch of the last transaction may still be in flight. The next transaction needs a new epoch, or that batch would join it.
    private var hasLateBatch = false
    private var nextNumber: UInt64 = 1
    private var finishing = false

    private static let patience: Int64 = 1_500_000_000
    /// Above the ids that the cluster assigns, so that no node aborts these transactions as hanging.
    private static let firstID: Int64 = 1 << 54

    init(index: Int, groups: [RaftGroupID], transactionsMax: UInt64, random: SeededRandom) {
        self.index = index
        self.transactionsMax = transactionsMax
        self.random = random
        branches = groups.map { Branch(group: $0) }
    }

    private var producerID: Int64 { Self.firstID + Int64(index) }
    private var transaction: TransactionHistory.Transaction { TransactionHistory.Transaction(client: index, number: number) }

    var isIdle: Bool { !isOpen && end == nil }
    func finish() { finishing = true }

    func step(_ world: SimulatedWorld) {
        if isOpen, branches.allSatisfy({ $0.batches.isEmpty }) || random.chance(0.01) { decide(world) }
        if !isOpen, branches.allSatisfy({ $0.outcomes == 0 && !$0.isLate }) { begin() }
        for place in branches.indices { step(place, world) }
        if !isIdle { world.wake(index, after: Int64.random(in: 1_000_000...100_000_000, using: &random)) }
    }

    private func begin() {
        if let end {
            let next = hasLateBatch ? epoch + 1 : end.producerEpoch
            if next != epoch { for place in branches.indices { branches[place].sequence = 0 } }
            epoch = next
            hasLateBatch = false
            self.end = nil
        }
        guard !finishing, number < transactionsMax else { return }
        number += 1
        isOpen = true
        for place in branches.indices {
            branches[place].batches = (0..<Int.random(in: 0...3, using: &random)).map { batch in
                (0..<Int.random(in: 1...3, using: &random)).map { "\(index).\(number).\(place)-\(batch)-\($0)" }
            }
        }
    }

    /// Commits or aborts. With unacknowledged batches it must abort, and bump the epoch to fence them.
    private func decide(_ world: SimulatedWorld) {
        let isWhole = branches.allSatisfy { $0.batches.isEmpty }
        let commits = isWhole && random.chance(0.6)
        let raisesEpoch = !isWhole || random.chance(0.5)
        world.transactionHistory.decided(transaction, commits: commits)
        world.saw(commits ? .transactionCommitted : .transactionAborted)
        isOpen = false
        end = TransactionEnd(
            producerID: producerID, producerEpoch: raisesEpoch ? epoch + 1 : epoch, commits: commits, serial: number, coordinatorEpoch: 0)
        for place in branches.indices {
            branches[place].batches = []
            branches[place].outcomes = Int.random(in: 1...3, using: &random)
            branches[place].markers += 1
            branches[place].asked = nil
        }
    }

    private func step(_ place: Int, _ world: SimulatedWorld) {
        let now = world.queue.now
        if let asked = branches[place].asked {
            guard asked.deadline <= now else { return }
            branches[place].asked = nil
            branches[place].leader.node = nil
            // Do not retry a late batch.
            branches[place].isLate = false
        }
        let branch = branches[place]
        guard branch.outcomes > 0 || branch.isLate || !branch.batches.isEmpty else { return }
        guard let target = branch.leader.node else {
            return send(.leader, place, to: Int.random(in: 0..<world.profile.nodes, using: &random), world)
        }
        if let end, branch.outcomes > 0 { return send(.endTransaction(end), place, to: target, world) }
        let batch = AppendBatch.transactional(
            branch.batches.first ?? ["\(index).\(number).late"], by: ProducerIdentity(id: producerID, epoch: epoch),
            sequence: branch.sequence, in: number, at: now)
        send(.append(batch), place, to: target, world)
    }

    private func send(_ operation: ClientRequest.Operation, _ place: Int, to target: Int, _ world: SimulatedWorld) {
        branches[place].asked = (nextNumber, world.queue.now + Self.patience)
        world.send(ClientRequest(client: index, number: nextNumber, group: branches[place].group, operation: operation), to: target)
        nextNumber += 1
    }

    func received(_ reply: SimulatedResponse, _ world: SimulatedWorld) {
        guard let place = branches.firstIndex(where: { $0.asked?.number == reply.number }) else { return }
        branches[place].asked = nil
        switch reply.outcome {
        case .leader(let known): if let known { branches[place].leader.learn(node: known.node, epoch: known.term.leaderEpoch) }
        case .endTransaction(.success):
            branches[place].outcomes -= 1
            if branches[place].outcomes == 0, end?.producerEpoch == epoch, random.chance(0.2) {
                branches[place].isLate = true
                hasLateBatch = true
            }
        case .append(.success) where branches[place].isLate:
            world.fail(
                SimulationFailure(.safety, "group \(branches[place].group): a batch is taken after the end of its transaction \(number)"))
        case .append(.success):
            guard let records = branches[place].batches.first else { return }
            branches[place].batches.removeFirst()
            branches[place].sequence = PartitionModel.sequence(branches[place].sequence, after: Int32(records.count))
            world.transactionHistory.acknowledged(records, of: transaction, in: branches[place].group)
        case .endTransaction(.failure(let error)), .append(.failure(let error)): failed(error, place, world)
        default: violated("nothing else was asked")
        }
        world.wake(index, after: Int64.random(in: 1...20_000_000, using: &random))
    }

    private func failed(_ error: StorageError, _ place: Int, _ world: SimulatedWorld) {
        let wasLate = branches[place].isLate
        branches[place].isLate = false
        switch error {
        case .notLeader, .outcomeUnknown, .noMajority: branches[place].leader.node = nil
        case .overloaded, .notReady, .earlierBatchAwaited, .diskFull: break
        case .invalidTransactionState where wasLate: world.saw(.lateBatchRefused)
        default:
            world.fail(
                SimulationFailure(.safety, "group \(branches[place].group): client \(index) is told \(error) in transaction \(number)"))
        }
    }

    /// Checks that every replica has exactly one marker for each transaction.
    func verify(_ world: SimulatedWorld) throws(SimulationFailure) {
        for branch in branches {
            try awaitSameObjects(of: branch.group, in: world)
            for node in world.nodes {
                guard let partition = node.alive?.cores.lazy.compactMap({ $0.engine.partition(branch.group) }).first else { continue }
                let markers = try partition.allBatches().filter { $0.header.isControl && $0.header.producerID == producerID }.count
                guard markers != branch.markers else { continue }
                throw SimulationFailure(
                    .safety, "group \(branch.group): node \(node.index) has \(markers) markers of client \(index), not \(branch.markers)")
            }
        }
    }
}
