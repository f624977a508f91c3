import Environment
import KafkaRecords
import NIOCore
import RecordLog
import SimulatedDisk
import Testing

/// Compaction of what was written in transactions.
@Suite struct TransactionCleaningTests {
    private let fixture: LogFixture

    init() throws { fixture = try LogFixture(.small(segmentBytes: 1)) }

    private func append(_ value: String?, by producer: Int64) throws {
        var options = RecordBatchBuilder.Options()
        (options.baseOffset, options.partitionLeaderEpoch) = (fixture.log.endOffset, 0)
        (options.producerID, options.producerEpoch, options.baseSequence, options.isTransactional) = (producer, 0, 0, true)
        var builder = RecordBatchBuilder(options)
        try builder.append(key: ByteBuffer(string: "key"), value: value.map { ByteBuffer(string: $0) }, timestamp: 1000)
        try append(try builder.finish())
    }

    private func end(_ marker: ControlMarker, by producer: Int64) throws {
        try append(
            try RecordBatch.endOfTransaction(
                marker, producerID: producer, producerEpoch: 0, timestamp: 1000, baseOffset: fixture.log.endOffset, leaderEpoch: 0))
    }

    private func append(_ bytes: ByteBuffer) throws {
        let offset = fixture.log.endOffset
        try fixture.log.append([
            LogBatch(
                bytes: bytes, baseOffset: offset, lastOffset: offset, maxTimestamp: 1000, leaderEpoch: 0,
                applied: AppliedPosition(index: UInt64(offset) + 1, term: 0))
        ])
    }

    private func clean(at now: Int64, _ aborted: AbortedRanges, markersGoBelow: Int64 = 0) throws {
        var rules = CleaningRules(now: now, tombstoneMilliseconds: 100, tombstonesGoBelow: markersGoBelow, segmentBytes: 1 << 20)
        rules.aborted = aborted
        let dirt = fixture.log.dirt(youngest: .max) { _ in nil }
        fixture.log.finishCleaning(try #require(fixture.log.beginCleaning(upTo: dirt.end, rules)).run())
    }

    /// What is left below the last segment, which is never cleaned.
    private func left() throws -> [String] {
        try RecordBatch.all(in: fixture.log.readAll()).dropLast().map { batch in
            if let marker = try batch.controlMarker() {
                return "\(batch.header.baseOffset) \(marker == .commit(coordinatorEpoch: 0) ? "commit" : "abort")"
            }
            return "\(batch.header.baseOffset) \(try batch.records(limit: 1000).map { String(buffer: $0.value ?? ByteBuffer()) }.joined())"
        }
    }

    /// After a crash, they can be copies of records that compaction removes from the next segment.
    @Test func compactionDropsTheBytesPastTheEndOfAnUnchangedSegment() throws {
        try append("first", by: 1)
        try end(.commit(coordinatorEpoch: 0), by: 1)
        let file = try fixture.disk.open(fixture.path(segmentName(0)), .readWrite)
        try file.truncate(to: file.size() + 100)
        try clean(at: 2000, AbortedRanges())
        try fixture.log.checkpoint(applied: 2)
        #expect(try left() == ["0 first"] && !fixture.disk.exists(file.path))
    }

    @Test func anAbortedRecordTakesNoOthersPlaceAndMarkersGoAsTombstonesDo() throws {
        try append("first", by: 1)
        try end(.commit(coordinatorEpoch: 0), by: 1)
        try append("void", by: 2)
        try append("second", by: 1)
        try end(.abort(coordinatorEpoch: 0), by: 2)
        try end(.commit(coordinatorEpoch: 0), by: 1)
        try append("void", by: 3)
        try end(.abort(coordinatorEpoch: 0), by: 3)
        try append("last segment", by: 4)
        var aborted = AbortedRanges()
        aborted.add(producer: 2, 2...4)
        aborted.add(producer: 3, 6...7)

        try clean(at: 2000, aborted)
        #expect(try left() == ["1 commit", "3 second", "4 abort", "5 commit", "7 abort"])
        try clean(at: 2050, aborted, markersGoBelow: 8)
        #expect(try left() == ["1 commit", "3 second", "4 abort", "5 commit", "7 abort"], "their time has not come")
        try clean(at: 2120, aborted, markersGoBelow: 8)
        #expect(try left() == ["1 commit", "3 second", "4 abort", "5 commit", "7 abort"], "it began when their records were gone")
        try clean(at: 2200, aborted, markersGoBelow: 5)
        #expect(try left() == ["3 second", "5 commit", "7 abort"], "another replica may still have what is behind")
    }

    @Test func anOpenTransactionIsNotCompacted() throws {
        for _ in 0..<4 { try append("value", by: 1) }
        #expect(fixture.log.dirt(youngest: .max, stable: 2) { _ in nil }.end == 2)
        #expect(fixture.log.dirt(youngest: .max) { _ in nil }.end == 3)
    }
}
