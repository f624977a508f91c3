import Coordination
import Environment
import KafkaProtocol
import Storage
import TransactionCoordinator

/// The only producer of its transactional id. It sets and deletes keys of a compacted partition, and accepts no error that a correct
/// producer must not get.
///
/// It aborts right after commits, abandons transactions, and reaches the last producer epoch. It also freezes its coordinator at moments
/// that random faults would seldom hit: while a transaction is open, and between two transactions.
final class KeyedTransactor: SimulatedClient {
    private enum Step: Equatable {
        /// Sends InitProducerId with the current producer id and epoch, if any (KIP-360).
        case initialize
        case begin
        case join
        case write
        /// Describes the open transaction once, and then ends it.
        case inspect
        /// Describes the open transaction until it has timed out.
        case abandon
        case end(commits: Bool)
        /// Compares the response to its commit with the transaction's description.
        case confirm(isCommitted: Bool)
        case done
    }

    private static let transactionsMax = 150
    private static let busyKeys = 4
    /// Within this time the other nodes notice a frozen one and elect new leaders.
    private static let failover: Int64 = 900_000_000

    private let index: Int
    private let state: KeyedState
    /// Whether it ends transactions as EndTxn v5 does (KIP-890).
    private let raisesEpoch: Bool
    private var random: SeededRandom
    private var coordinator: LeaderLink?
    private var partition: LeaderLink
    private var step = Step.initialize
    private var notBefore: Int64 = 0
    private var producer: ProducerIdentity?
    private var sequence: Int32 = 0
    private var begun = 0
    private var changes: [KeyedBatch.Change] = []
    private var unwritten: [[KeyedBatch.Change]] = []
    /// Committed keys that are written only once more, with a tombstone. A replica that misses the tombstone stays wrong.
    private var rareKeys: [String] = []
    private var wallJumps: [Int64] = []
    private var watch: TransactionWatch?
    /// It freezes a coordinator once at each of these steps.
    private var freezesAt: [Step] = [.begin, .inspect, .abandon]
    /// The coordinator is frozen before the next request.
    private var freezesNext = false
    /// A frozen coordinator that will get the next EndTxn.
    private var deposed: Int?
    private var finishing = false

    init(index: Int, state: KeyedState, raisesEpoch: Bool, random: SeededRandom) {
        self.index = index
        self.state = state
        self.raisesEpoch = raisesEpoch
        self.random = random
        partition = LeaderLink(client: index, group: state.group)
    }

    private var name: String { "keyed-\(index)" }

    var isIdle: Bool { step == .done }
    func finish() { finishing = true }

    // MARK: - Requests

    func step(_ world: SimulatedWorld) {
        guard !isIdle, !partition.isWaiting(world), coordinator?.isWaiting(world) != true else { return }
        guard world.queue.now >= notBefore else { return world.wake(index, after: notBefore - world.queue.now) }
        if coordinator == nil {
            guard let shard = world.transactionShard(of: name) else { return world.wake(index, after: 100_000_000) }
            coordinator = LeaderLink(client: index, group: shard, firstNumber: 1 << 40)
        }
        if freezesNext, freezeCoordinator(world) { return world.wake(index, after: Self.failover) }
        if step == .begin { begin(world) }
        switch (step, producer) {
        case (.begin, _), (.done, _): break
        case (.initialize, _), (_, nil): ask(.initialize(name, timeoutMilliseconds: 2000, as: producer), world)
        case (.join, let producer?): ask(.join(name, producer, [state.group]), world)
        case (.write, let producer?): write(as: producer, world)
        case (.inspect, _), (.abandon, _), (.confirm, _): ask(.describe(name), world)
        case (.end(let commits), let producer?):
            let call = TransactionCall.end(name, producer, commits: commits, raisesEpoch: raisesEpoch)
            guard let node = deposed else { return ask(call, world) }
            // The request waits at the node, which then resumes without having heard of its successor.
            deposed = nil
            coordinator?.ask(.transaction(call), of: node, world)
            if world.nodes[node].pausedUntil > world.queue.now { world.saw(.deposedCoordinatorAsked) }
            world.resume(node, after: world.profile.delayMax.nanosecondsSaturating + 1)
        }
    }

    private func ask(_ call: TransactionCall, _ world: SimulatedWorld) {
        guard let node = coordinator?.target(world, avoiding: deposed, using: &random) else { return }
        coordinator?.ask(.transaction(call), of: node, world)
    }

    private func begin(_ world: SimulatedWorld) {
        guard !finishing, begun < Self.transactionsMax else { return step = .done }
        begun += 1
        wallJumps = world.wallJumps
        let busy = KeyedBatch.Change(key: "\(index)-\(Int.random(in: 0..<Self.busyKeys, using: &random))", value: "\(index).\(begun).busy")
        changes = [busy, KeyedBatch.Change(key: "\(index)-rare-\(begun)", value: "\(index).\(begun).rare")]
        if random.chance(0.7), let key = rareKeys.first { changes.append(KeyedBatch.Change(key: key, value: nil)) }
        unwritten = random.chance(0.5) ? [changes] : [[busy], Array(changes.dropFirst())]
        step = .join
    }

    private func write(as producer: ProducerIdentity, _ world: SimulatedWorld) {
        guard let next = unwritten.first, let node = partition.target(world, avoiding: deposed, using: &random) else { return }
        let batch = KeyedBatch(
            changes: next, timestamp: SimulatedClock.epoch + world.queue.now / 1_000_000, producer: producer, sequence: sequence,
            transaction: watch?.number)
        partition.ask(.append(batch.encoded), of: node, world)
        // A node asks the coordinator again for each retry.
        step = .join
    }

    /// - Returns: false if the coordinator cannot be frozen now.
    private func freezeCoordinator(_ world: SimulatedWorld) -> Bool {
        freezesNext = false
        guard freezesAt.contains(step), !world.isCalm, world.nodes.count > 2, let node = coordinator?.leader.node,
            world.nodes.allSatisfy({ $0.alive != nil && $0.pausedUntil <= world.queue.now })
        else { return false }
        freezesAt.removeAll { $0 == step }
        world.freeze(node, for: step == .begin ? 3 * Self.failover : Self.failover)
        if step == .begin { deposed = node }
        coordinator?.forgetLeader()
        partition.forgetLeader()
        notBefore = world.queue.now + Self.failover
        return true
    }

    // MARK: - Responses

    func received(_ reply: SimulatedResponse, _ world: SimulatedWorld) {
        guard partition.take(reply) != nil || coordinator?.take(reply) != nil else { return }
        notBefore = world.queue.now + Int64.random(in: 1...20_000_000, using: &random)
        world.check { () throws(SimulationFailure) in
            switch reply.outcome {
            case .leader: break
            case .transaction(.failure): coordinator?.forgetLeader()
            case .transaction(.success(let response)): try take(response, world)
            case .append(.success): written(world)
            case .append(.failure(let error)): try rejected(error)
            default: violated("a keyed transactor sends no other request")
            }
        }
        world.wake(index, after: notBefore - world.queue.now)
    }

    private func written(_ world: SimulatedWorld) {
        sequence += Int32(unwritten.removeFirst().count)
        guard unwritten.isEmpty else { return step = .write }
        guard deposed == nil, !finishing else { return step = .end(commits: true) }
        if random.chance(producer?.epoch == .max - 1 ? 0.15 : 0.04) {
            step = .abandon
            freezesNext = true
            // Late enough that a restarted timeout would show.
            notBefore += Int64.random(in: 0...1_500_000_000, using: &random)
        } else if random.chance(0.2) {
            step = .inspect
            freezesNext = random.chance(0.2)
        } else {
            step = .end(commits: random.chance(0.7))
        }
    }

    private func rejected(_ error: StorageError) throws(SimulationFailure) {
        switch error {
        case .notLeader, .outcomeUnknown, .noMajority: partition.forgetLeader()
        case .overloaded, .notReady, .earlierBatchAwaited, .diskFull, .outcomeAwaited: break
        case .staleProducerEpoch, .invalidTransactionState: recoverFromTimeout()
        default: throw SimulationFailure(.safety, "group \(state.group): \(name) is told \(error)")
        }
    }

    private func take(_ response: TransactionCall.Answer, _ world: SimulatedWorld) throws(SimulationFailure) {
        switch (step, response) {
        case (_, .refused(.concurrentTransactions)), (_, .refused(.coordinatorLoadInProgress)): break
        case (.initialize, .producer(let next)), (.end(commits: false), .producer(let next)):
            try adopt(next, world)
            step = .begin
        case (.join, .open(let open)):
            watch = TransactionWatch(name: name, number: open.number, participant: state.group, wallJumps: wallJumps)
            step = .write
        case (.join, .refused(.producerFenced)): recoverFromTimeout()
        case (.inspect, .described(let description)):
            if try watch?.checkOpen(description, world) == true { step = .end(commits: random.chance(0.7)) } else { recoverFromTimeout() }
        case (.abandon, .described(let description)):
            if try watch?.checkOpen(description, world) == true { notBefore += TransactionWatch.pollPause } else { recoverFromTimeout() }
        case (.end(commits: true), .producer(let next)):
            try adopt(next, world)
            committed(world)
        // Only a timeout excuses these. An abort must never get INVALID_TXN_STATE, which is fatal for the Java producer.
        case (.end(commits: true), .refused(.producerFenced)), (.end(commits: true), .refused(.invalidTxnState)):
            step = .confirm(isCommitted: false)
        case (.end(commits: false), .refused(.producerFenced)) where !raisesEpoch: step = .initialize
        case (.confirm(let isCommitted), .described(let description)):
            try watch?.checkEnded(description, isCommitted: isCommitted)
            step = isCommitted ? .begin : .initialize
            if isCommitted, freezesAt.contains(.begin), random.chance(0.15) {
                // The coordinator first completes the transaction, so that its state looks like that after the next commit.
                freezesNext = true
                notBefore += 200_000_000
            }
        default: throw SimulationFailure(.safety, "\(name), a correct producer, is told \(response) at the step \(step)")
        }
    }

    private func committed(_ world: SimulatedWorld) {
        state.commit(changes)
        if changes.last?.value == nil { rareKeys.removeFirst() }
        rareKeys.append(changes[1].key)
        guard raisesEpoch, random.chance(0.3) else { return step = .confirm(isCommitted: true) }
        // It aborts an empty transaction while the markers of this one are being written.
        world.saw(.abortAfterCommit)
        step = .end(commits: false)
        notBefore = world.queue.now
    }

    private func recoverFromTimeout() { step = raisesEpoch && random.chance(0.5) ? .end(commits: false) : .initialize }

    private func adopt(_ next: ProducerIdentity, _ world: SimulatedWorld) throws(SimulationFailure) {
        guard next.epoch < .max else {
            throw SimulationFailure(.safety, "\(name) gets epoch \(next.epoch), so no marker can fence it or end its transaction")
        }
        if let producer, producer.id != next.id { world.saw(.producerIDRotated) }
        if next != producer { sequence = 0 }
        producer = next
    }
}
