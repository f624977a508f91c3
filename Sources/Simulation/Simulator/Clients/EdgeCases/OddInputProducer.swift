import Environment
import RecordLog
import Storage
import TransactionCoordinator

/// Sends unusual batches to a compacted partition, in rounds:
///
/// - A non-transactional batch with the next epoch, inside an open transaction. The leader must reject it.
/// - A batch with an ancient timestamp, then batches of new producers with future timestamps, then a retry of the first. The partition has
///   too many producers, but must not evict the one that keeps writing.
/// - A batch with the sequence number of an aborted transaction, as librdkafka sends it after a lost response. It is not a retry.
/// - A tombstone with a negative timestamp, under the largest `delete.retention.ms`. Compaction must go on.
final class OddInputProducer: SimulatedClient {
    private enum Request {
        case append(KeyedBatch)
        case rejected(KeyedBatch)
        case reused(KeyedBatch)
        /// The batch whose offset the next ``retry(_:)`` must get.
        case original(KeyedBatch)
        case retry(KeyedBatch)
        case marker(TransactionEnd)
    }

    /// Small, but enough for the producers that are active at the same time in any partition.
    static let producersMax = 48
    /// The topic's `min.cleanable.dirty.ratio`.
    static let dirtyRatio = 0.01
    private static let roundsMax: Int16 = 20
    private static let newcomersPerRound: Int64 = 12
    /// Beyond the ids of other producers.
    private static let firstID: Int64 = 1 << 55

    private let index: Int
    private var link: LeaderLink
    private var random: SeededRandom
    private var requests: [Request] = []
    private var round: Int16 = 0
    private var originalOffset: Int64 = -1
    private var finishing = false

    init(index: Int, group: RaftGroupID, random: SeededRandom) {
        self.index = index
        self.random = random
        link = LeaderLink(client: index, group: group)
    }

    var isIdle: Bool { requests.isEmpty }
    func finish() { finishing = true }

    func step(_ world: SimulatedWorld) {
        if requests.isEmpty, !finishing, round < Self.roundsMax { beginRound(at: SimulatedClock.epoch + world.queue.now / 1_000_000) }
        guard let request = requests.first, let node = link.target(world, using: &random) else { return }
        switch request {
        case .append(let batch), .rejected(let batch), .reused(let batch), .original(let batch), .retry(let batch):
            link.ask(.append(batch.encoded), of: node, world)
        case .marker(let end): link.ask(.endTransaction(end), of: node, world)
        }
    }

    private func beginRound(at now: Int64) {
        let epoch = 2 * round
        let number = UInt64(round) + 1
        let sequence = Int32(round)
        let newcomers = Self.firstID + 2 + Int64(round) * Self.newcomersPerRound
        round += 1
        func batch(of id: Int64, epoch: Int16 = 0, sequence: Int32 = 0, at timestamp: Int64, in transaction: UInt64? = nil) -> KeyedBatch {
            KeyedBatch(
                changes: [KeyedBatch.Change(key: "\(id % 5)", value: "\(number)")], timestamp: timestamp,
                producer: ProducerIdentity(id: id, epoch: epoch), sequence: sequence, transaction: transaction)
        }
        let steady = batch(of: Self.firstID + 1, sequence: sequence, at: Int64.random(in: 0...1000, using: &random))
        // The marker skips an epoch, so that a late copy of the rejected batch stays invalid.
        let end = TransactionEnd(
            producerID: Self.firstID, producerEpoch: epoch + 2, commits: random.chance(0.5), serial: number, coordinatorEpoch: 0)
        let tombstone = KeyedBatch(
            changes: [KeyedBatch.Change(key: "deleted-\(number)", value: nil)], timestamp: -Int64.random(in: 2...now, using: &random))
        requests = [
            .append(batch(of: Self.firstID, epoch: epoch, at: now, in: number)),
            .rejected(batch(of: Self.firstID, epoch: epoch + 1, at: now)), .marker(end), .append(tombstone), .original(steady),
        ]
        for id in newcomers..<newcomers + Self.newcomersPerRound { requests.append(.append(batch(of: id, at: 2 * now + id % 1000))) }
        requests.append(.retry(steady))
        // This abort keeps the producer's epoch, as it does for clients without KIP-890.
        let id = Self.firstID - 1
        let abort = TransactionEnd(producerID: id, producerEpoch: epoch, commits: false, serial: 2 * number, coordinatorEpoch: 0)
        requests += [
            .append(batch(of: id, epoch: epoch, at: now, in: 2 * number)), .marker(abort),
            .reused(batch(of: id, epoch: epoch, at: now, in: 2 * number + 1)),
        ]
    }

    func received(_ reply: SimulatedResponse, _ world: SimulatedWorld) {
        guard link.take(reply) != nil, let request = requests.first else { return }
        world.check { () throws(SimulationFailure) in if try isDone(request, reply.outcome, world) { requests.removeFirst() } }
        world.wake(index, after: Int64.random(in: 1...20_000_000, using: &random))
    }

    private func isDone(_ request: Request, _ outcome: SimulatedResponse.Outcome, _ world: SimulatedWorld) throws(SimulationFailure) -> Bool
    {
        switch (request, outcome) {
        case (_, .leader): return false
        case (.rejected, .append(.success)): throw failure("a non-transactional batch is accepted inside an open transaction")
        case (.rejected, .append(.failure(.invalidTransactionState))): world.saw(.plainBatchRejected)
        case (.reused, .append(.success)): throw failure("a batch with the sequence number of an aborted transaction is acknowledged")
        case (.reused, .append(.failure(.sequenceReused))): break
        case (.original, .append(.success(let appended))): originalOffset = appended.baseOffset
        case (.retry, .append(.success(let appended))):
            guard appended.baseOffset == originalOffset else {
                throw failure("an active producer was evicted: its batch at \(originalOffset) is stored again at \(appended.baseOffset)")
            }
            if Int64(round) * Self.newcomersPerRound > Self.producersMax { world.saw(.producerOutlivedEviction) }
        case (_, .append(.failure(let error))), (_, .endTransaction(.failure(let error))):
            switch error {
            case .notLeader, .outcomeUnknown, .noMajority: link.forgetLeader()
            case .overloaded, .notReady, .earlierBatchAwaited, .diskFull: break
            default: throw failure("client \(index) is told \(error)")
            }
            return false
        default: break
        }
        return true
    }

    /// No replica with healthy files keeps failing to compact.
    func verify(_ world: SimulatedWorld) throws(SimulationFailure) {
        guard world.bitRot == nil else { return }
        let end = world.queue.now + 15_000_000_000
        func trouble(of replica: Partition) -> String? {
            replica.compactor.dirt(at: WallTime(milliseconds: SimulatedClock.epoch))?.ratio ?? 0 > Self.dirtyRatio
                ? replica.compactor.tally.trouble : nil
        }
        while let trouble = world.replicas(of: link.group).compactMap(trouble).first {
            guard world.queue.now < end else { throw SimulationFailure(.crash, "group \(link.group): compaction has stopped: \(trouble)") }
            try world.run(until: world.queue.now + 500_000_000)
        }
    }

    private func failure(_ what: String) -> SimulationFailure { SimulationFailure(.safety, "group \(link.group): \(what)") }
}
