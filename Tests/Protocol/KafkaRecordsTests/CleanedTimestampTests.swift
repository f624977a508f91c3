import KafkaRecords
import NIOCore
import Testing

/// Records store their timestamps as 64-bit deltas from the batch's base timestamp, which compaction changes.
@Suite struct CleanedTimestampTests {
    private func batch(_ timestamps: [Int64], value: ByteBuffer?) throws -> RecordBatch {
        var builder = RecordBatchBuilder()
        for timestamp in timestamps { try builder.append(key: ByteBuffer(string: "k"), value: value, timestamp: timestamp) }
        return try RecordBatch(parsing: builder.finish())
    }

    @Test(arguments: [(-2, .max), (.min, 1_700_000_000_000)] as [(Int64, Int64)])
    func aTombstoneTooFarFromItsDeleteHorizonIsKept(timestamp: Int64, horizon: Int64) throws {
        let original = try batch([timestamp, timestamp], value: nil)
        #expect(try original.cleaned(limit: 1000, horizon: horizon) { _ in true } == original.bytes)
        let rest = try RecordBatch(parsing: #require(try original.cleaned(limit: 1000, horizon: horizon) { $0.offset == 1 }))
        #expect(try rest.records(limit: 1000).map(\.timestamp) == [timestamp] && !rest.header.hasDeleteHorizon)
    }

    @Test func recordsTooFarApartKeepTheBaseTimestamp() throws {
        let original = try batch([0, .min, .max], value: ByteBuffer(string: "v"))
        let rest = try RecordBatch(parsing: #require(try original.cleaned(limit: 1000, horizon: nil) { $0.offset > 0 }))
        #expect(try rest.records(limit: 1000).map(\.timestamp) == [.min, .max])
    }
}
