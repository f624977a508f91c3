import KafkaClient
import KafkaRecords
import NIOCore
import Testing

@Suite struct RecordBatcherTests {
    private func lines(_ texts: [String]) -> [[UInt8]] { texts.map { Array($0.utf8) } }

    @Test func linesWithOneKeyStayInOrderInOnePartition() throws {
        var batcher = RecordBatcher(partitions: 7, partition: nil, codec: .none, headers: [], key: nil, keySeparator: "::")
        let texts = (0..<300).map { "key\($0 % 5)::value\($0)" }
        var byKey: [String: [String]] = [:]
        var partitionOf: [String: Set<Int32>] = [:]
        for batch in try batcher.batches(of: lines(texts), at: 0) {
            for record in try RecordBatch(parsing: batch.bytes).records(limit: 1 << 20) {
                let key = record.key.map { String(buffer: $0) } ?? ""
                byKey[key, default: []].append(record.value.map { String(buffer: $0) } ?? "")
                partitionOf[key, default: []].insert(batch.partition)
            }
        }
        for number in 0..<5 {
            #expect(byKey["key\(number)"] == (0..<300).filter { $0 % 5 == number }.map { "value\($0)" })
            #expect(partitionOf["key\(number)"]?.count == 1)
        }
    }

    @Test func aLineWithoutTheSeparatorHasNoKey() throws {
        var batcher = RecordBatcher(
            partitions: 1, partition: nil, codec: .gzip, headers: [RecordHeader("h", "v")], key: nil, keySeparator: ":")
        let batch = try #require(try batcher.batches(of: lines(["plain", ":empty", "k:"]), at: 0).first)
        let records = try RecordBatch(parsing: batch.bytes).records(limit: 1 << 20)
        #expect(records.map { $0.key.map { String(buffer: $0) } } == [nil, "", "k"])
        #expect(records.map { $0.value.map { String(buffer: $0) } } == ["plain", "empty", ""])
        #expect(records.allSatisfy { $0.headers == [RecordHeader("h", "v")] })
    }

    @Test func linesWithoutAKeyDoNotAlwaysStartInOnePartition() throws {
        var first: Set<Int32> = []
        for _ in 0..<40 {
            var batcher = RecordBatcher(partitions: 8, partition: nil, codec: .none, headers: [], key: nil, keySeparator: nil)
            first.formUnion(try batcher.batches(of: lines(["v"]), at: 0).map(\.partition))
        }
        #expect(first.count > 1)
    }

    @Test func manyLinesBecomeBatchesThatAServerTakes() throws {
        var batcher = RecordBatcher(partitions: 3, partition: 2, codec: .none, headers: [], key: nil, keySeparator: nil)
        let batches = try batcher.batches(of: lines((0..<5000).map { "\($0) " + String(repeating: "x", count: 995) }), at: 0)
        #expect(batches.count > 4 && batches.allSatisfy { $0.partition == 2 && $0.bytes.readableBytes <= 1_048_588 })
        #expect(batches.reduce(0) { $0 + $1.records } == 5000)
    }
}
