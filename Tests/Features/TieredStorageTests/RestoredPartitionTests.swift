import Environment
import KafkaRecords
import NIOCore
import RecordLog
import Synchronization
import Testing

@testable import ArchiveFormat
@testable import Storage
@testable import TieredStorage

/// What a cluster makes of a partition that an earlier one has archived.
@Suite struct RestoredPartitionTests {
    private let place = ArchivePlace(topic: "orders", topicID: "p1qBoWVMTOCM44HjcSaqsg", partition: 0)

    private func batch(_ offset: Int64, by producer: Int64, epoch: Int32) throws -> ByteBuffer {
        var options = RecordBatchBuilder.Options()
        (options.baseOffset, options.partitionLeaderEpoch) = (offset, epoch)
        (options.producerID, options.producerEpoch, options.baseSequence, options.isTransactional) = (producer, 0, 0, producer >= 0)
        var builder = RecordBatchBuilder(options)
        try builder.append(key: nil, value: ByteBuffer(string: "value"), timestamp: 1000 + offset)
        return try builder.finish()
    }

    private func marker(_ marker: ControlMarker, _ offset: Int64, by producer: Int64, epoch: Int32) throws -> ByteBuffer {
        try RecordBatch.endOfTransaction(
            marker, producerID: producer, producerEpoch: 0, timestamp: 1000, baseOffset: offset, leaderEpoch: epoch)
    }

    @discardableResult
    private func archive(_ batches: [ByteBuffer], epoch: Int32, in store: MemoryStore) throws -> ArchivedSegment {
        var all = ByteBuffer()
        for batch in batches { all.writeImmutableBuffer(batch) }
        let object = try ArchiveObject(all, of: place, ArchivedTopic(), epoch: epoch)
        try store.create(place.name(of: object.segment), object.content)
        return object.segment
    }

    /// Gives the store an owner, and the partition a manifest.
    private func list(_ segments: [ArchivedSegment], from start: Int64, in store: MemoryStore) throws {
        let now = WallTime(milliseconds: 9000)
        try ArchiveOwner.take(from: nil, for: "cluster", newArchiveID: "archive", at: now, in: store)
        let manifest = PartitionManifest(startOffset: start, segments: segments, leaderEpoch: 1, writtenAt: now)
        _ = try PartitionManifestWriter(place, ownerEpoch: 1, pageObjects: 100).write(manifest, sequence: 1, to: store)
    }

    private func restore(from store: any ObjectStore, _ rules: RestoreScan.Rules = .init(), epoch: Int32 = 2) throws -> RestoredPartition {
        var scan = try RestoreScan(place, rules, in: store)
        while !scan.isFinished { try scan.step(in: store) }
        return scan.result(epoch: epoch, at: 5000)
    }

    @Test func itGoesOnBehindWhatIsArchivedAndEndsWhatNobodyElseWould() throws {
        let store = MemoryStore()
        try archive(
            [
                batch(10, by: -1, epoch: 1), batch(11, by: 5, epoch: 1), batch(12, by: 6, epoch: 1), batch(13, by: 7, epoch: 3),
                marker(.commit(coordinatorEpoch: 0), 14, by: 5, epoch: 3),
            ], epoch: 3, in: store)
        try archive([marker(.abort(coordinatorEpoch: 0), 15, by: 6, epoch: 4), batch(16, by: 5, epoch: 4)], epoch: 4, in: store)
        let made = try restore(from: store, epoch: 9)
        let restored = try #require(RestoredPartition(decoding: made.encoded))
        let image = restored.snapshot.image
        #expect(restored.snapshot.startOffset == 17 && restored.snapshot.endOffset == 17 && restored.snapshot.logStart == 10)
        #expect(image.archive.isRestored && image.archive.segments.allLoaded.map(\.endOffset) == [15, 17] && image.producers.count == 0)
        // Those of 5 and 7 had no outcome: in a new cluster they get one.
        let markers = try RecordBatch.all(in: restored.batches)
        #expect(markers.map(\.header.baseOffset) == [17, 18] && markers.map(\.header.producerID) == [5, 7])
        #expect(markers.allSatisfy { $0.header.partitionLeaderEpoch == 9 && $0.header.isControl })
        #expect(image.transactions.firstOpen == nil)
        #expect(
            image.transactions.aborted.map(\.producerID) == [6, 5, 7] && image.transactions.aborted.map(\.firstOffset) == [12, 16, 13])
        // No consumer is told that what it has read with an epoch ended before.
        let epochs = restored.snapshot.epochs
        for (epoch, last) in [(1, 12), (3, 14), (4, 16)] as [(Int32, Int64)] {
            #expect(try #require(epochs.end(of: epoch, logEnd: 17)).endOffset > last)
        }
    }

    @Test func aRestoreLeavesAbortedTransactionsWithinOneObjectToThatObject() throws {
        let store = MemoryStore()
        // Producer 1 aborts within each object. Producer 2 aborts at the start of the next one.
        for base in stride(from: 0, to: 40, by: 4) as StrideTo<Int64> {
            let abort = ControlMarker.abort(coordinatorEpoch: 0)
            try archive(
                [
                    marker(abort, base, by: 2, epoch: 1), batch(base + 1, by: 1, epoch: 1), marker(abort, base + 2, by: 1, epoch: 1),
                    batch(base + 3, by: 2, epoch: 1),
                ], epoch: 1, in: store)
        }
        let made = try restore(from: store, RestoreScan.Rules(abortedMax: 1))
        let transactions = try #require(RestoredPartition(decoding: made.encoded)).snapshot.image.transactions
        #expect(transactions.indexedBelow == 36)
        #expect(transactions.aborted.filter { $0.producerID == 1 }.map(\.firstOffset) == [37])
        #expect(transactions.aborted.filter { $0.producerID == 2 }.map(\.firstOffset) == Array(stride(from: 3, to: 40, by: 4)))
    }

    /// The store's response for offsets 5 to 11 was lost, so the leader never logged that object. Records below 10 were deleted before its
    /// next upload.
    @Test func anObjectThatWasNeverLoggedCostsNoRecords() throws {
        let store = MemoryStore()
        for offsets in [5..<12, 10..<15, 15..<20] as [Range<Int64>] {
            try archive(offsets.map { try batch($0, by: -1, epoch: 1) }, epoch: 1, in: store)
        }
        let restored = try restore(from: store, RestoreScan.Rules())
        let ranges = restored.snapshot.image.archive.segments.allLoaded.map { $0.baseOffset..<$0.endOffset }
        #expect(ranges == [10..<15, 15..<20])
    }

    @Test func aPartitionEndsAtItsFirstCommitAfterTheRecoveryPoint() throws {
        let store = MemoryStore()
        let commit = ControlMarker.commit(coordinatorEpoch: 0)
        try archive([batch(0, by: 5, epoch: 1), marker(commit, 1, by: 5, epoch: 1), batch(2, by: 6, epoch: 1)], epoch: 1, in: store)
        try archive([batch(3, by: -1, epoch: 1), marker(commit, 4, by: 6, epoch: 1), batch(5, by: -1, epoch: 1)], epoch: 1, in: store)
        try archive([batch(6, by: -1, epoch: 1)], epoch: 1, in: store)
        let restored = try restore(from: store, RestoreScan.Rules(recoveryEnd: 2))
        #expect(restored.snapshot.image.archive.segments.allLoaded.map(\.endOffset) == [3] && restored.snapshot.endOffset == 3)
        // The record before the commit stays, and an abort takes the commit's place.
        let local = try RecordBatch.all(in: restored.batches)
        #expect(local.map(\.header.baseOffset) == [3, 4] && local.map(\.header.isControl) == [false, true])
        #expect(restored.snapshot.image.transactions.aborted.map(\.firstOffset) == [2])
        #expect(try ArchivedPartition(place, ownerEpoch: 0, in: store).cut(after: 2, in: store) == 4)
        // Records after the point stay if no transaction has committed since.
        #expect(try restore(from: store, RestoreScan.Rules(recoveryEnd: 5)).snapshot.endOffset == 7)
        #expect(throws: StorageError.self) { try restore(from: store, RestoreScan.Rules(recoveryEnd: 8)) }
    }

    @Test func theManifestDecidesWhichRecordsExist() throws {
        let store = MemoryStore()
        let segments = try [0, 2, 4, 6].map {
            try archive([batch($0, by: -1, epoch: 1), batch($0 + 1, by: -1, epoch: 1)], epoch: 1, in: store)
        }
        try list(Array(segments[..<3]), from: 1, in: store)
        let snapshot = try restore(from: store).snapshot
        #expect(snapshot.logStart == 1 && snapshot.endOffset == 6)
        #expect(try ArchivedPartition(place, ownerEpoch: 1, in: store).millisecondsAfter(2) == 9000 - 1003)
        try store.remove(place.name(of: segments[1]))
        #expect(throws: StorageError.corrupt("\(place.name(of: segments[1])) is missing from the archive")) { try restore(from: store) }
        #expect(
            try restore(from: store, RestoreScan.Rules(skipsGaps: true)).snapshot.image.archive.segments.allLoaded.elementsEqual([
                segments[2]
            ]))
    }

    @Test func aPartitionWithoutObjectsKeepsItsOffset() throws {
        let store = MemoryStore()
        try list([], from: 70, in: store)
        #expect(try restore(from: store).snapshot.endOffset == 70)
    }

    /// Fails every 700th read of an object's end.
    private final class FailingStore: ObjectStore {
        let base = MemoryStore()
        let reads = Atomic(0)

        func readEnd(_ name: String, bytes: Int) throws(ObjectStoreError) -> ByteBuffer {
            guard !reads.add(1, ordering: .relaxed).newValue.isMultiple(of: 700) else { throw .unavailable("503") }
            return try base.readEnd(name, bytes: bytes)
        }

        func create(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) { try base.create(name, content) }
        func replace(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) { try base.replace(name, content) }
        func read(_ name: String) throws(ObjectStoreError) -> ByteBuffer { try base.read(name) }
        func listPage(_ prefix: String, token: String?) -> ObjectListing { base.listPage(prefix, token: token) }
        func remove(_ name: String) throws(ObjectStoreError) { try base.remove(name) }
    }

    @Test func aFailedRequestDoesNotRestartTheScan() throws {
        let store = FailingStore()
        try list((0..<1000).map { try archive([batch($0, by: 5, epoch: 1)], epoch: 1, in: store.base) }, from: 0, in: store.base)
        var scan = try RestoreScan(place, RestoreScan.Rules(objectsPerStep: 512), in: store)
        try scan.step(in: store)
        #expect(throws: ObjectStoreError.unavailable("503")) { try scan.step(in: store) }
        try scan.step(in: store)
        #expect(scan.isFinished && scan.result(epoch: 2, at: 0).snapshot.image.archive.segments.count == 1000)
    }

    @Test func aRecoveryPointSurvivesEncodingAndNoBytesCrashItsDecoder() throws {
        var point = RecoveryPoint()
        (point.takenAt, point.clusterID, point.otherTopics) = (1234, "cluster", ["other"])
        point.topics = [RecoveryPoint.Topic(name: "orders", id: place.topicID, ends: [0, 7])]
        point.offsets = [.init(group: "grüße", topic: "orders", offsets: [.init(partition: 1, offset: 5, metadata: "m")])]
        point.groupShards = [3]
        #expect(try RecoveryPoint(decoding: point.encoded) == point)
        point.offsets += point.offsets
        point.offsets[1].isShareGroup = true
        point.offsets[1].offsets[0].deliveryState = ByteBuffer(string: "state")
        #expect(try RecoveryPoint(decoding: point.encoded) == point)
        let body = Array(point.encoded.readableBytesView.dropLast(4))
        var (random, rejected) = (SeededRandom(seed: 1), 0)
        for _ in 0..<2000 {
            var bytes = Array(body.prefix(random.chance(0.2) ? Int.random(in: 1...body.count, using: &random) : body.count))
            bytes[Int.random(in: bytes.indices, using: &random)] = UInt8.random(in: 0...255, using: &random)
            // A valid checksum lets the bytes reach the fields.
            var writer = LogByteWriter()
            writer.write(bytes)
            let changed = ByteBuffer(bytes: writer.finishedWithChecksum())
            do throws(ArchiveObjectError) { _ = try RecoveryPoint(decoding: changed) } catch { rejected += 1 }
        }
        #expect((1..<2000).contains(rejected))
    }

    @Test func anEmptyArchiveRestoresAnEmptyPartition() throws {
        let restored = try restore(from: MemoryStore())
        #expect(restored.snapshot.endOffset == 0 && restored.snapshot.image.archive.isRestored && restored.batches.readableBytes == 0)
    }
}
