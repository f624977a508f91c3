import Coordination
import Environment
import KafkaProtocol
import Storage
import TransactionCoordinator

/// Writes transactions through their coordinator, step by step. Like an application, it retries or starts over after any failure.
final class TransactionalProducer: SimulatedClient {
    private enum Step {
        /// Sends InitProducerId.
        case initialize
        case join
        case find
        /// Writes the first of the remaining batches.
        case write
        case end(commits: Bool)
    }

    private let index: Int
    private let groups: [RaftGroupID]
    private let transactionsMax: UInt64
    private let raisesEpoch: Bool
    private var random: SeededRandom
    private var step = Step.initialize
    private var producer: ProducerIdentity?
    /// The number of transactions that this producer has begun.
    private var number: UInt64 = 0
    /// The coordinator's number for the current transaction.
    private var serial: UInt64 = 0
    private var batches: [(group: RaftGroupID, records: [String])] = []
    private var sequences: [RaftGroupID: Int32] = [:]
    private var leaders: [RaftGroupID: LeaderGuess] = [:]
    private var asked: (number: UInt64, group: RaftGroupID, deadline: Int64)?
    private var nextNumber: UInt64 = 1
    private var finishing = false
    private var isDone = false

    private static let patience: Int64 = 1_500_000_000

    init(index: Int, groups: [RaftGroupID], transactionsMax: UInt64, random: SeededRandom) {
        self.index = index
        self.groups = groups
        self.transactionsMax = transactionsMax
        self.random = random
        raisesEpoch = self.random.chance(0.5)
    }

    private var name: String { "transactor-\(index)" }
    private var transaction: TransactionHistory.Transaction { TransactionHistory.Transaction(client: index, number: number) }

    var isIdle: Bool { isDone }
    func finish() { finishing = true }

    func step(_ world: SimulatedWorld) {
        let now = world.queue.now
        if let asked {
            guard asked.deadline <= now else { return world.wake(index, after: asked.deadline - now) }
            self.asked = nil
            leaders[asked.group]?.node = nil
            restartLookup()
        }
        guard !isDone else { return }
        guard let shard = world.transactionShard(of: name) else { return world.wake(index, after: 100_000_000) }
        let call: TransactionCall
        switch (step, producer) {
        case (.initialize, _), (_, nil):
            call = .initialize(name, timeoutMilliseconds: [300, 5000].randomElement(using: &random) ?? 300)
        case (.join, let producer?): call = .join(name, producer, Set(batches.map(\.group)))
        case (.find, let producer?): call = .find(name, producer)
        case (.end(let commits), let producer?): call = .end(name, producer, commits: commits, raisesEpoch: raisesEpoch)
        case (.write, let producer?):
            guard let next = batches.first else { return decide(world) }
            let batch = AppendBatch.transactional(
                next.records, by: producer, sequence: sequences[next.group] ?? 0, in: serial, at: now)
            return ask(.append(batch), of: next.group, world)
        }
        ask(.transaction(call), of: shard, world)
    }

    private func ask(_ operation: ClientRequest.Operation, of group: RaftGroupID, _ world: SimulatedWorld) {
        let leader = leaders[group]?.node
        asked = (nextNumber, group, world.queue.now + (leader == nil ? 200_000_000 : Self.patience))
        world.send(
            ClientRequest(client: index, number: nextNumber, group: group, operation: leader == nil ? .leader : operation),
            to: leader ?? Int.random(in: 0..<world.profile.nodes, using: &random))
        nextNumber += 1
        world.wake(index, after: Self.patience)
    }

    /// Looks the transaction up again before retrying a write. A real node also checks with the coordinator for each request.
    private func restartLookup() { if case .write = step { step = .find } }

    private func begin() {
        guard !finishing, number < transactionsMax else { return isDone = true }
        number += 1
        batches = groups.flatMap { group in
            (0..<Int.random(in: 0...2, using: &random)).map { batch in
                (group, (0..<Int.random(in: 1...3, using: &random)).map { "\(index).\(number).\(group)-\(batch)-\($0)" })
            }
        }
        if batches.isEmpty { begin() } else { step = .join }
    }

    private func decide(_ world: SimulatedWorld) {
        let commits = random.chance(0.7)
        if commits {
            world.transactionHistory.commitAsked(transaction)
        } else {
            world.transactionHistory.decided(transaction, commits: false)
        }
        step = .end(commits: commits)
        step(world)
    }

    // MARK: - Responses

    func received(_ reply: SimulatedResponse, _ world: SimulatedWorld) {
        guard let asked, asked.number == reply.number else { return }
        self.asked = nil
        switch reply.outcome {
        case .leader(let known):
            if let known { leaders[asked.group, default: LeaderGuess()].learn(node: known.node, epoch: known.term.leaderEpoch) }
        case .transaction(.failure): leaders[asked.group]?.node = nil
        case .transaction(.success(let response)): take(response, world)
        case .append(.success):
            let written = batches.removeFirst()
            sequences[written.group] = PartitionModel.sequence(sequences[written.group] ?? 0, after: Int32(written.records.count))
            world.transactionHistory.acknowledged(written.records, of: transaction, in: written.group)
        case .append(.failure(let error)):
            switch error {
            case .notLeader, .outcomeUnknown, .noMajority:
                leaders[asked.group]?.node = nil
                restartLookup()
            case .overloaded, .notReady, .earlierBatchAwaited, .diskFull, .outcomeAwaited: break
            // The transaction timed out, and the coordinator aborted it.
            case .staleProducerEpoch, .invalidTransactionState: giveUp(world)
            default:
                world.fail(SimulationFailure(.safety, "group \(asked.group): client \(index) is told \(error) in transaction \(number)"))
            }
        default: violated("nothing else was asked")
        }
        world.wake(index, after: Int64.random(in: 1...20_000_000, using: &random))
    }

    private func take(_ response: TransactionCall.Answer, _ world: SimulatedWorld) {
        switch (step, response) {
        // Retry until the previous transaction's markers are written, or until producer ids are available.
        case (_, .refused(.concurrentTransactions)), (_, .refused(.coordinatorLoadInProgress)): break
        case (.initialize, .producer(let producer)):
            adopt(producer)
            begin()
        case (.join, .open): step = .find
        case (.find, .open(let open)):
            guard open.participants.isSuperset(of: batches.map(\.group)) else { return giveUp(world) }
            serial = open.number
            step = .write
        case (.end(let commits), .producer(let producer)):
            world.transactionHistory.decided(transaction, commits: commits)
            world.saw(.transactionCoordinated)
            adopt(producer)
            begin()
        case (_, .refused(.producerFenced)), (_, .refused(.invalidTxnState)): giveUp(world)
        default: world.fail(SimulationFailure(.safety, "client \(index) is told \(response) at \(step) of transaction \(number)"))
        }
    }

    private func adopt(_ next: ProducerIdentity) {
        if next != producer { sequences = [:] }
        producer = next
    }

    /// Records the transaction as aborted. Had it committed, the coordinator would have reported that.
    private func giveUp(_ world: SimulatedWorld) {
        world.transactionHistory.decided(transaction, commits: false)
        world.saw(.transactionTimedOut)
        step = .initialize
    }
}
