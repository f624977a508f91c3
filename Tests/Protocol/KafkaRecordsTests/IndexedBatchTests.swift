import KafkaRecords
import NIOCore
import Testing

@Suite struct IndexedBatchTests {
    /// Has the offsets 1000 to 1099.
    private func batch(_ codec: CompressionCodec) throws -> RecordBatch {
        var builder = RecordBatchBuilder()
        (builder.options.codec, builder.options.baseOffset) = (codec, 1000)
        for number in 0..<100 {
            try builder.append(
                key: ByteBuffer(string: "k\(number)"), value: ByteBuffer(string: "v\(number * 7919)"), timestamp: Int64(number),
                headers: [RecordHeader("h", "\(number)")])
        }
        return try RecordBatch(parsing: builder.finish())
    }

    @Test(arguments: [CompressionCodec.none, .zstd]) func anExcerptIsAValidBatchOfTheChosenRecords(codec: CompressionCodec) throws {
        let original = try batch(codec)
        let index = try IndexedBatch(original, limit: 1 << 20)
        let excerpt = try RecordBatch(parsing: #require(index.excerpt(of: [1000..<1001, 1040..<1042, 1099..<2000])))
        let expected = try original.records(limit: 1 << 20).filter { [1000, 1040, 1041, 1099].contains($0.offset) }
        #expect(try excerpt.records(limit: 0) == expected)
        #expect(excerpt.hasValidChecksum && excerpt.header.lastOffset == 1099)
        #expect(index.excerpt(of: [1000..<1100]) == original.bytes)
        #expect(index.excerpt(of: [0..<1000]) == nil)
    }

    @Test func aDamagedBatchGetsNoNewChecksum() throws {
        var bytes = try batch(.none).bytes
        bytes.setString("x", at: bytes.writerIndex - 1)
        let damaged = try RecordBatch(parsing: bytes)
        #expect(throws: RecordsError.self) { try IndexedBatch(damaged, limit: 1 << 20) }
    }
}
