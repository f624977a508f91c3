import Environment
import KafkaRecords
import NIOCore
import Storage

/// Sets and deletes keys in a compacted partition, one batch at a time. At the end, every replica must have the latest value of each key,
/// and the remaining records must be at their original offsets.
final class KeyedProducer: SimulatedClient {
    private struct Change: Equatable {
        var key: String
        /// nil: a tombstone.
        var value: String?
    }

    private let index: Int
    private let group: RaftGroupID
    private var link: LeaderLink
    private let batchesMax: Int
    private var random: SeededRandom
    private var state: [String: String] = [:]
    private var written: [Int64: Change] = [:]
    private var made = 0
    private var sequence: Int32 = 0
    private var pending: (batch: ByteBuffer, changes: [Change])?
    private var finishing = false

    /// Above the ids of other producers.
    private static let firstID: Int64 = 1 << 41
    /// A few keys change all the time, others nearly never.
    private static let busyKeys = 5
    private static let keys = 100

    init(index: Int, group: RaftGroupID, batchesMax: Int, random: SeededRandom) {
        self.index = index
        self.group = group
        link = LeaderLink(client: index, group: group)
        self.batchesMax = batchesMax
        self.random = random
    }

    var isIdle: Bool { pending == nil }

    func finish() { finishing = true }

    func step(_ world: SimulatedWorld) {
        guard let target = link.target(world, using: &random) else { return }
        if pending == nil {
            guard !finishing, made < batchesMax else { return }
            pending = make(world)
        }
        guard let pending else { return }
        // A copy: the leader writes the offset into the bytes it gets.
        let batch = AppendBatch(
            bytes: ByteBuffer(bytes: pending.batch.readableBytesView), recordCount: Int32(pending.changes.count),
            maxTimestamp: SimulatedClock.epoch + world.queue.now / 1_000_000, producerID: Self.firstID + Int64(index), producerEpoch: 0,
            baseSequence: sequence)
        link.ask(.append(batch), of: target, world)
    }

    private func make(_ world: SimulatedWorld) -> (batch: ByteBuffer, changes: [Change]) {
        var options = RecordBatchBuilder.Options()
        options.codec = random.chance(0.2) ? .gzip : .none
        options.producerID = Self.firstID + Int64(index)
        options.producerEpoch = 0
        options.baseSequence = sequence
        var builder = RecordBatchBuilder(options)
        var changes: [Change] = []
        made += 1
        do throws(RecordsError) {
            for number in 0..<Int.random(in: 1...4, using: &random) {
                let isBusy = random.chance(0.8)
                let key = "\(index)-\(Int.random(in: isBusy ? 0..<Self.busyKeys : Self.busyKeys..<Self.keys, using: &random))"
                let change = Change(key: key, value: random.chance(0.3) ? nil : "\(made).\(number)")
                try builder.append(
                    key: ByteBuffer(string: change.key), value: change.value.map { ByteBuffer(string: $0) },
                    timestamp: SimulatedClock.epoch + world.queue.now / 1_000_000)
                changes.append(change)
            }
            return (try builder.finish(), changes)
        } catch {
            violated("a small batch can be built: \(error)")
        }
    }

    func received(_ reply: SimulatedResponse, _ world: SimulatedWorld) {
        guard link.take(reply) != nil else { return }
        switch reply.outcome {
        case .leader: break
        case .append(.success(let outcome)):
            for change in pending?.changes ?? [] { state[change.key] = change.value }
            let count = pending?.changes.count ?? 0
            for (offset, change) in zip(outcome.baseOffset..., pending?.changes ?? []) { written[offset] = change }
            world.model(group).lateAcknowledgement(through: outcome.baseOffset + Int64(count) - 1)
            sequence = PartitionModel.sequence(sequence, after: Int32(count))
            pending = nil
        case .append(.failure(let error)):
            switch error {
            case .notLeader, .outcomeUnknown, .noMajority: link.forgetLeader()
            case .overloaded, .notReady, .earlierBatchAwaited, .diskFull: break
            default: world.fail(SimulationFailure(.safety, "group \(group): keyed producer \(index) is told \(error)"))
            }
        default: violated("a keyed producer asks for nothing else")
        }
        world.wake(index, after: Int64.random(in: 1...max(1, 2 * world.profile.producePause.nanosecondsSaturating), using: &random))
    }

    /// Checks that reading any replica from the start yields the latest value of each key.
    func verify(_ world: SimulatedWorld) throws(SimulationFailure) {
        try awaitSameObjects(of: group, in: world)
        for node in world.nodes {
            guard let partition = node.alive?.cores.lazy.compactMap({ $0.engine.partition(self.group) }).first else { continue }
            var found: [String: String] = [:]
            var count = 0
            var moved: Int64?
            do {
                for record in try partition.allBatches().flatMap({ try $0.records(limit: 1 << 20) }) {
                    let key = record.key.map { String(buffer: $0) } ?? ""
                    guard key.hasPrefix("\(index)-") else { continue }
                    count += 1
                    found[key] = record.value.map { String(buffer: $0) }
                    moved = moved ?? (written[record.offset] == Change(key: key, value: found[key]) ? nil : record.offset)
                }
            } catch {
                throw SimulationFailure(.safety, "group \(group): node \(node.index) cannot read its compacted log: \(error)")
            }
            if let moved { throw SimulationFailure(.safety, "group \(group): node \(node.index) has another record at offset \(moved)") }
            if count < written.count { world.saw(.recordsCompacted) }
            for key in Set(found.keys).union(state.keys).sorted() where found[key] != state[key] {
                throw SimulationFailure(
                    .safety,
                    "group \(group): on node \(node.index) the key \(key) has \(found[key] ?? "no value"), not \(state[key] ?? "none")")
            }
        }
    }
}
