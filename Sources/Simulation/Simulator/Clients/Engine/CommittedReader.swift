import Environment
import KafkaRecords
import NIOCore
import Storage

/// A `read_committed` consumer of one partition. Like Apache Kafka's client, it filters records by the response's list of aborted
/// transactions.
final class CommittedReader: SimulatedClient {
    private let index: Int
    private let group: RaftGroupID
    private var random: SeededRandom
    private var link: LeaderLink
    private var position: Int64 = 0
    private var stableOffset: Int64 = 0
    private var records: [String] = []
    private var finishing = false
    /// Whether the last read reached the end of the log with no transaction open.
    private var isAtEnd = false

    init(index: Int, group: RaftGroupID, random: SeededRandom) {
        self.index = index
        self.group = group
        link = LeaderLink(client: index, group: group)
        self.random = random
    }

    var isIdle: Bool { isAtEnd }
    func finish() { finishing = true }

    func step(_ world: SimulatedWorld) {
        guard let target = link.target(world, using: &random) else { return }
        var read = ReadRequest(
            offset: position, bytesMax: Int.random(in: 0...2000, using: &random), atLeastOneBatch: true,
            currentLeaderEpoch: link.leader.epoch)
        read.committedOnly = world.mutant != .undecidedRead
        read.sparesMemory = random.chance(0.3)
        link.ask(.read(read), of: target, world)
    }

    func received(_ reply: SimulatedResponse, _ world: SimulatedWorld) {
        guard let requestedAt = link.take(reply) else { return }
        switch reply.outcome {
        case .leader: break
        case .read(.success(let outcome)):
            let mayBeBehind = world.readOnlyHistory.mayRespond(group, requestedAt: requestedAt)
            world.check { () throws(SimulationFailure) in try take(outcome, mayBeBehind: mayBeBehind, world) }
        case .read(.failure(let error)):
            switch error {
            case .notLeader, .unknownLeaderEpoch, .fencedLeaderEpoch, .outcomeUnknown, .noMajority, .endUnknown: link.forgetLeader()
            case .overloaded, .notReady: break
            case .archiveUnavailable where world.profile.traffic.isArchived: break
            case .corrupt where world.bitRot != nil: link.forgetLeader()
            default: world.fail(SimulationFailure(.safety, "group \(group): reader \(index) is told \(error)"))
            }
        default: violated("a reader asks for nothing else")
        }
        let pause: Int64 = finishing ? 5_000_000 : 50_000_000
        world.wake(index, after: Int64.random(in: 1...pause, using: &random))
    }

    private func take(_ outcome: ReadOutcome, mayBeBehind: Bool, _ world: SimulatedWorld) throws(SimulationFailure) {
        guard outcome.lastStableOffset >= stableOffset || mayBeBehind else {
            throw SimulationFailure(
                .safety, "group \(group): the last stable offset was \(stableOffset), now it is \(outcome.lastStableOffset)")
        }
        stableOffset = max(stableOffset, outcome.lastStableOffset)
        for record in try Self.committed(in: outcome, of: group, from: &position).map({ $0.value.map { String(buffer: $0) } ?? "" }) {
            guard world.transactionHistory.mayBeCommitted(record) else {
                throw SimulationFailure(.safety, "group \(group): reader \(index) gets \(record), which was not committed")
            }
            records.append(record)
        }
        if !outcome.aborted.isEmpty { world.saw(.abortedRecordsSkipped) }
        isAtEnd = finishing && position == outcome.highWatermark && outcome.lastStableOffset == outcome.highWatermark
    }

    private static func batches(_ bytes: ByteBuffer, _ group: RaftGroupID) throws(SimulationFailure) -> [RecordBatch] {
        do throws(RecordsError) {
            return try RecordBatch.all(in: bytes)
        } catch {
            throw SimulationFailure(.safety, "group \(group): committed records do not read: \(error)")
        }
    }

    /// The records of a read that an application would see.
    static func committed(in outcome: ReadOutcome, of group: RaftGroupID, from position: inout Int64) throws(SimulationFailure) -> [Record]
    {
        guard let bytes = outcome.records.buffer else { violated("the world reads file regions into memory") }
        let batches = try batches(bytes, group)
        var waiting = outcome.aborted.map { (producer: $0.producerID, from: $0.firstOffset) }.sorted { $0.from > $1.from }
        var void: Set<Int64> = []
        var found: [Record] = []
        do throws(RecordsError) {
            for batch in batches where batch.header.lastOffset >= position {
                while let next = waiting.last, next.from <= batch.header.lastOffset {
                    void.insert(next.producer)
                    waiting.removeLast()
                }
                defer { position = batch.header.nextOffset }
                if batch.header.isControl {
                    if case .abort = try batch.controlMarker() { void.remove(batch.header.producerID) }
                } else if !batch.header.isTransactional || !void.contains(batch.header.producerID) {
                    for record in try batch.records(limit: 1 << 20) where record.offset >= position { found.append(record) }
                }
            }
        } catch {
            throw SimulationFailure(.safety, "a batch does not read: \(error)")
        }
        return found
    }

    /// Checks that the consumer has read every committed record exactly once.
    func verify(_ world: SimulatedWorld) throws(SimulationFailure) {
        let expected = world.transactionHistory.committedRecords(in: group)
        guard records.sorted() != expected else { return }
        let missing = Set(expected).subtracting(records).sorted().first
        throw SimulationFailure(
            .safety,
            "group \(group): reader \(index) got \(records.count) records, \(expected.count) are committed; \(missing.map { "\($0) is missing" } ?? "some came twice")"
        )
    }
}

extension SimulatedClient {
    /// Waits until the replicas agree. A follower that has not applied the last compaction or merge would look for deleted objects.
    func awaitSameObjects(of group: RaftGroupID, in world: SimulatedWorld) throws(SimulationFailure) {
        guard world.archive != nil else { return }
        try world.awaitReplicas(of: [group], "does not come to rest") {
            $0.inspector.replicatedState == world.replicas(of: group)[0].inspector.replicatedState
        }
    }
}

extension Partition {
    /// All batches in this replica's log, whether or not it is the leader. For checkers.
    func allBatches() throws(SimulationFailure) -> [RecordBatch] {
        var batches: [RecordBatch] = []
        do {
            var offset = logStart
            while offset < highWatermark {
                var gathered = WireBytes()
                let next = try RecordBatch.all(in: gathered.gather(replicatedRecords(from: offset, bytesMax: 1 << 20)))
                guard let last = next.last else { break }
                offset = last.header.nextOffset
                batches += next
            }
            return batches
        } catch {
            throw SimulationFailure(.safety, "group \(group): a replica cannot read its log: \(error)")
        }
    }
}
