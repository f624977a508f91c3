import ArchiveFormat
import ClusterMetadata
import Environment
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import NodeFixtures
import Replication
import SimulatedDisk
import Testing

@testable import RecordLog
@testable import Storage
@testable import TieredStorage

/// Interleaved transactions on a partition that starts a segment after every four aborts.
@Suite final class AbortIndexTests: PartitionScript {
    private struct Producer {
        var sequence: Int32 = 0
        var transactions: UInt64 = 0
        var uncommitted: [Int64] = []
    }

    private static let perSegment = 4
    private var producers: [Int64: Producer] = [:]
    /// The offsets of the committed records.
    private var expected: [Int64] = []
    private var random = SeededRandom(seed: 1)

    init() throws {
        let cluster = try ClusterFixture(nodes: 3) {
            $0.limits.recordLog.abortedPerSegment = Self.perSegment
            $0.limits.raft.appliedEntriesKept = 0
            $0.limits.snapshots.pieceBytesMax = 300
            $0.settings = ["log.cleaner.backoff.ms": "100"]
        }
        super.init(cluster)
    }

    private func send(by id: Int64) throws {
        var options = RecordBatchBuilder.Options()
        let producer = producers[id, default: Producer()]
        (options.producerID, options.producerEpoch, options.baseSequence, options.isTransactional) = (id, 0, producer.sequence, true)
        var builder = RecordBatchBuilder(options)
        // Without a timestamp, only aborts start new segments.
        try builder.append(key: ByteBuffer(string: "\(id)-\(producer.sequence)"), value: ByteBuffer(string: "value"), timestamp: -1)
        var batch = AppendBatch(
            bytes: try builder.finish(), recordCount: 1, maxTimestamp: -1, producerID: id, producerEpoch: 0, baseSequence: producer.sequence
        )
        (batch.isTransactional, batch.transaction) = (true, producer.transactions + 1)
        var result: Result<AppendOutcome, StorageError>?
        engine(on: 1)?.append(batch, to: group) { result = $0 }
        try cluster.run(until: "the batch is committed") { result != nil }
        producers[id, default: Producer()].uncommitted.append(try #require(result).get().baseOffset)
        producers[id]?.sequence += 1
    }

    private func end(_ id: Int64, commits: Bool) throws {
        let producer = try #require(producers[id])
        var result: Result<Void, StorageError>?
        let end = TransactionEnd(producerID: id, producerEpoch: 0, commits: commits, serial: producer.transactions + 1, coordinatorEpoch: 0)
        engine(on: 1)?.endTransaction(end, in: group) { result = $0 }
        try cluster.run(until: "the marker is committed") { result != nil }
        try result?.get()
        if commits { expected = (expected + producer.uncommitted).sorted() }
        producers[id] = Producer(sequence: producer.sequence, transactions: producer.transactions + 1)
    }

    /// Producers 0 to 2 write short transactions. Producers 8 and 9 span all of them: one commits, and one aborts.
    private func writeTransactions(steps: Int = 120) throws {
        for id in [8, 9] as [Int64] { try send(by: id) }
        for _ in 0..<steps {
            let id = Int64.random(in: 0..<3, using: &random)
            if producers[id]?.uncommitted.isEmpty == false, random.chance(0.7) {
                try end(id, commits: random.chance(0.3))
            } else {
                try send(by: id)
            }
        }
        for (id, producer) in producers.sorted(by: { $0.key < $1.key }) where !producer.uncommitted.isEmpty {
            try end(id, commits: id == 8)
        }
        // These move the long transactions out of the image too.
        for _ in 0..<3 * Self.perSegment {
            try send(by: 0)
            try end(0, commits: false)
        }
        partition(on: 1)?.state.proposeQuietly(RetentionCommand.rollSegment)
        try cluster.advance(by: .milliseconds(100))
    }

    private func fetch(_ offset: Int64, bytesMax: Int, on node: Int32) throws -> Result<ReadOutcome, StorageError> {
        var request = ReadRequest(offset: offset, bytesMax: bytesMax, atLeastOneBatch: true)
        (request.committedOnly, request.mayFollow) = (true, true)
        var result: Result<ReadOutcome, StorageError>?
        engine(on: node)?.read(request, from: group) { result = $0 }
        try cluster.run(until: "the read ends") { result != nil }
        return try #require(result)
    }

    private func bytes(of records: RecordData) throws -> ByteBuffer {
        switch records {
        case .bytes(let bytes): return bytes
        case .pieces(let pieces):
            var buffer = ByteBuffer()
            for piece in pieces {
                switch piece {
                case .bytes(let bytes): buffer.writeImmutableBuffer(bytes)
                case .file(let region): buffer.writeImmutableBuffer(try #require(region as? DiskRegion).read())
                }
            }
            return buffer
        }
    }

    /// The offsets of the transactional records that a `read_committed` consumer delivers, by the rules of Kafka's client.
    private func consume(on node: Int32, bytesMax: Int = 10_000) throws -> [Int64] {
        var (delivered, offset): ([Int64], Int64) = ([], 0)
        while offset < partition(on: node)?.lastStableOffset ?? 0 {
            let outcome = try fetch(offset, bytesMax: bytesMax, on: node).get()
            var (pending, aborting) = (outcome.aborted.sorted { $0.firstOffset < $1.firstOffset }[...], Set<Int64>())
            let batches = try RecordBatch.all(in: bytes(of: outcome.records))
            offset = try #require(batches.last).header.nextOffset
            for header in batches.map(\.header) {
                while let next = pending.first, next.firstOffset <= header.lastOffset { aborting.insert(pending.removeFirst().producerID) }
                if header.isControl {
                    aborting.remove(header.producerID)
                } else if header.isTransactional, !aborting.contains(header.producerID) {
                    delivered.append(header.baseOffset)
                }
            }
        }
        return delivered
    }

    private func disk(of node: Int32) throws -> SimulatedDisk { try #require(cluster.members[node]).environment.simulatedDisk }

    private func files(_ suffix: String, on node: Int32) throws -> [String] {
        try disk(of: node).list("partitions/\(group)").filter { $0.hasSuffix(suffix) }.sorted().map { "partitions/\(group)/\($0)" }
    }

    @Test func theImageStaysSmallAndEveryReplicaHidesAllAbortedRecords() throws {
        try create(on: [1, 2, 3], policy: "delete")
        try writeTransactions()
        for node in 1...3 as ClosedRange<Int32> {
            #expect(try #require(partition(on: node)).state.image.transactions.aborted.count <= 2 * Self.perSegment)
            #expect(try files(".txnindex", on: node).count >= 8, "the indexes are written before anybody reads")
            #expect(try consume(on: node) == expected)
            #expect(try consume(on: node, bytesMax: 1) == expected)
        }
    }

    @Test(arguments: [true, false]) func aRestartKeepsTheAbortedTransactions(checkpoints: Bool) throws {
        try create(on: [1, 2, 3], policy: "delete")
        try writeTransactions()
        try cluster.stop(3, checkpoints: checkpoints)
        try cluster.start(3)
        try cluster.run(until: "node 3 follows") { partition(on: 3)?.highWatermark == partition(on: 1)?.highWatermark }
        try cluster.advance(by: .milliseconds(500))
        #expect(try consume(on: 3) == expected)
    }

    @Test func missingAndDamagedIndexesAreRebuilt() throws {
        try create(on: [1], policy: "delete")
        try writeTransactions()
        let indexes = try files(".txnindex", on: 1)
        try #require(indexes.count >= 8)
        for (number, path) in indexes.enumerated() {
            if number.isMultiple(of: 2) { try disk(of: 1).remove(path) } else { try disk(of: 1).damage(path, at: 40, xor: 1) }
        }
        #expect(try consume(on: 1) == expected)
        for path in indexes { #expect(try disk(of: 1).contents(path, max: 1 << 20).flatMap { AbortIndex(decoding: $0, for: path) } != nil) }
    }

    @Test func aFullDiskStillServesCommittedRecords() throws {
        try create(on: [1], policy: "delete")
        try writeTransactions()
        try #require(try !files(".txnindex", on: 1).isEmpty)
        for path in try files(".txnindex", on: 1) { try disk(of: 1).remove(path) }
        try disk(of: 1).fill(leaving: 0)
        #expect(try consume(on: 1, bytesMax: 1) == expected)
    }

    @Test func aDamagedMarkerIsAnErrorAndNotAWrongIndex() throws {
        try create(on: [1], policy: "delete")
        try writeTransactions()
        let (index, segment) = (try #require(try files(".txnindex", on: 1).first), try #require(try files(".log", on: 1).first))
        try disk(of: 1).remove(index)
        try disk(of: 1).damage(segment, at: try disk(of: 1).open(segment, .read).size() - 2, xor: 1)
        #expect(throws: StorageError.self) { try self.fetch(0, bytesMax: 1, on: 1).get() }
        #expect(partition(on: 1)?.isDamaged == true)
        try cluster.advance(by: .seconds(1))
        guard case .failure(.recordsLost) = try fetch(0, bytesMax: 1, on: 1) else { return #expect(Bool(false), "the error must be final") }
    }

    @Test func aNewReplicaBuildsItsOwnIndexes() throws {
        try create(on: [1, 2], policy: "delete")
        try writeTransactions()
        try move(to: [1, 2, 3])
        #expect(try files(".txnindex", on: 3).isEmpty, "the replica came from a snapshot")
        #expect(try files(".log", on: 3).count >= 5, "its segments have as few aborts as the others'")
        #expect(try consume(on: 3) == expected)
        try writeTransactions(steps: 20)
        #expect(try consume(on: 3) == expected)
    }

    @Test func compactionRemovesAbortedRecordsThatOnlyTheIndexesList() throws {
        try create(on: [1, 2, 3])
        try cluster.stop(3)
        try writeTransactions()
        try cluster.start(3)
        let end = try #require(partition(on: 1)).highWatermark
        try compact { (1...3).allSatisfy { partition(on: $0)?.state.image.compaction.cleanedUpTo ?? 0 >= end } }
        for node in 1...3 as ClosedRange<Int32> {
            #expect(try consume(on: node) == expected)
            #expect(try committed(on: node).count == expected.count, "no aborted record is left in the files")
            #expect(try files(".1.txnindex", on: node).isEmpty, "a compacted segment needs no index")
        }
    }

    /// The index of an unchanged segment still lists a transaction that spanned it, although compaction may have removed the marker.
    @Test func anUploadDoesNotListACompactedTransactionAgain() throws {
        try create(on: [1])
        try writeTransactions(steps: 20)
        let partition = try #require(self.partition(on: 1))
        let end = partition.highWatermark
        try compact { partition.state.image.compaction.cleanedUpTo >= end }
        #expect(partition.snapshotOnlyThrough > .zero)
        let object = ArchivedSegment(baseOffset: 0, endOffset: 5, size: 100, maxTimestamp: -1, epoch: 0, generation: 0)
        partition.state.proposeQuietly(
            ArchivingCommand.noteArchived(object, aborted: [AbortedSpan(producerID: 8, firstOffset: 0, markerOffset: 9)]))
        try cluster.run(until: "the object is logged") { partition.state.image.archive.endOffset == 5 }
        #expect(partition.state.image.transactions.aborted.isEmpty)
    }

    @Test func anIndexIsDeletedWithItsSegment() throws {
        try create(on: [1], policy: "delete")
        try writeTransactions()
        let partition = try #require(self.partition(on: 1))
        try #require(try !files(".txnindex", on: 1).isEmpty)
        partition.state.proposeQuietly(RetentionCommand.advanceLogStart(partition.highWatermark))
        try cluster.advance(by: .milliseconds(100))
        try cluster.stop(1)
        #expect(try #require(cluster.disks[1]).list("partitions/\(group)").filter { $0.hasSuffix(".txnindex") }.isEmpty)
    }
}
