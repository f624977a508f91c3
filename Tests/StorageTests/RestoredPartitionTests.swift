import Environment
import KafkaRecords
import NIOCore
import RecordLog
import Testing

@testable import Storage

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

    private func archive(_ batches: [ByteBuffer], epoch: Int32, in store: MemoryStore) throws {
        var all = ByteBuffer()
        for batch in batches { all.writeImmutableBuffer(batch) }
        let object = try ArchiveObject(all, of: place, ArchivedTopic(), epoch: epoch)
        try store.create(place.name(of: object.segment), object.content)
    }

    @Test func itGoesOnBehindWhatIsArchivedAndEndsWhatNobodyElseWould() throws {
        let store = MemoryStore()
        try archive(
            [
                batch(10, by: -1, epoch: 1), batch(11, by: 5, epoch: 1), batch(12, by: 6, epoch: 1), batch(13, by: 7, epoch: 3),
                marker(.commit(coordinatorEpoch: 0), 14, by: 5, epoch: 3),
            ], epoch: 3, in: store)
        try archive([marker(.abort(coordinatorEpoch: 0), 15, by: 6, epoch: 4), batch(16, by: 5, epoch: 4)], epoch: 4, in: store)
        let made = try RestoredPartition(place, in: store, epoch: 9, at: 5000)
        let restored = try #require(RestoredPartition(decoding: made.encoded))
        let image = restored.snapshot.image
        #expect(restored.snapshot.startOffset == 17 && restored.snapshot.endOffset == 17 && image.logStart(onNodes: 17) == 10)
        #expect(image.archive.isRestored && image.archive.segments.map(\.endOffset) == [15, 17] && image.producers.byID.isEmpty)
        // Those of 5 and 7 had no outcome: in a new cluster they get one.
        let markers = try RecordBatch.all(in: restored.markers)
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
        let made = try RestoredPartition(place, in: store, epoch: 2, at: 0, abortedMax: 1)
        let transactions = try #require(RestoredPartition(decoding: made.encoded)).snapshot.image.transactions
        #expect(transactions.indexedBelow == 36)
        #expect(transactions.aborted.filter { $0.producerID == 1 }.map(\.firstOffset) == [37])
        #expect(transactions.aborted.filter { $0.producerID == 2 }.map(\.firstOffset) == Array(stride(from: 3, to: 40, by: 4)))
    }

    /// The store's response for offsets 5 to 11 was lost, so the leader never logged that object. Records below 10 were deleted before its
    /// next upload.
    @Test(arguments: [nil, Mutant.leftoversRestored])
    func anObjectThatWasNeverLoggedCostsNoRecords(mutant: Mutant?) throws {
        let store = MemoryStore()
        for offsets in [5..<12, 10..<15, 15..<20] as [Range<Int64>] {
            try archive(offsets.map { try batch($0, by: -1, epoch: 1) }, epoch: 1, in: store)
        }
        let restored = try RestoredPartition(place, in: store, epoch: 2, at: 5000, mutant: mutant)
        let ranges = restored.snapshot.image.archive.segments.map { $0.baseOffset..<$0.endOffset }
        #expect(ranges == (mutant == nil ? [10..<15, 15..<20] : [5..<12]))
    }

    @Test func ofNothingItBeginsAnew() throws {
        let restored = try RestoredPartition(place, in: MemoryStore(), epoch: 1, at: 0)
        #expect(restored.snapshot.endOffset == 0 && restored.snapshot.image.archive.isRestored && restored.markers.readableBytes == 0)
    }
}
