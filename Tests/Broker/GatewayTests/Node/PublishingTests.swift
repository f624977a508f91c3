import Environment
import KafkaProtocol
import KafkaRecords
import NIOCore

import Testing

@testable import Node
@testable import Publishing
@testable import Storage

@Suite("Records on their way to another system")
struct PublishingTests {
    @Test func areStoredThereUpToWhereThatIsKnown() {
        var log = PublishedLog(from: 10)
        #expect(log.stored == 10 && log.hasRoom(within: .max))
        // Nothing but markers: there is nothing to wait for.
        log.advance(to: 12, sent: nil, bytes: 0)
        #expect(log.stored == 12)
        log.advance(to: 20, sent: 18, bytes: 3 << 20)
        #expect(log.stored == 10 && log.hasRoom(within: .max))
        #expect(!log.hasRoom(within: 1 << 20), "many partitions share the node's memory")
        log.advance(to: 30, sent: 30, bytes: 2 << 20)
        #expect(!log.hasRoom(within: .max))
        log.take(before: 18)
        #expect(log.hasRoom(within: .max) && log.stored == 10)
        log.store(before: 18)
        #expect(log.stored == 18)
        log.take(before: 30)
        log.store(before: 30)
        log.advance(to: 31, sent: nil, bytes: 0)
        #expect(log.stored == 31)
    }

    @Test func areCountedAsSkippedOnceThoseBeforeThemAreStored() {
        var log = PublishedLog(from: 10, skipped: 1)
        log.advance(to: 20, sent: 20, bytes: 1)
        log.skip(to: 15)
        log.skip(to: 25)
        #expect(log.next == 25 && log.stored == 10 && log.skipped == 1)
        log.store(before: 20)
        #expect(log.stored == 25 && log.skipped == 6)
        log.advance(to: 30, sent: 30, bytes: 1)
        #expect(log.stored == 20 && log.skipped == 1)
        log.store(before: 26)
        #expect(log.stored == 26 && log.skipped == 6)
    }

    private func batch(_ base: Int64, _ values: [String], by producer: Int64 = -1) throws -> ByteBuffer {
        var options = RecordBatchBuilder.Options()
        options.baseOffset = base
        (options.producerID, options.producerEpoch, options.baseSequence) = (producer, producer < 0 ? -1 : 0, producer < 0 ? -1 : 0)
        options.isTransactional = producer >= 0
        var builder = RecordBatchBuilder(options)
        for value in values { try builder.append(key: ByteBuffer(string: "k"), value: ByteBuffer(string: value), timestamp: 1000) }
        return try builder.finish()
    }

    @Test func keepHeadersAndNullsInTheEnvelope() {
        let binary = RecordHeader(name: ByteBuffer(string: "a"), value: ByteBuffer(bytes: [255, 0]))
        let headers = [RecordHeader("a", "text"), RecordHeader("b", nil), binary]
        let record = Record(offset: 7, timestamp: 9, key: ByteBuffer(), value: nil, headers: headers)
        let fields = PublishedRows(partition: 2).row(of: record).fields
        let json = #"[{"name":"a","value":"text"},{"name":"b","value":null},{"name":"a","hex":"ff00"}]"#
        let names = ["partition", "offset", "timestamp", "key", "headers", "has_key", "has_value"]
        #expect(fields.map(\.name) == names.map { "kafka_\($0)" })
        #expect(
            fields.map(\.value) == [.long(2), .long(7), .long(9), .bytes(ByteBuffer()), .string(json), .boolean(true), .boolean(false)])
    }

    @Test func areThoseThatReadersOfCommittedOnesGet() throws {
        var bytes = ByteBuffer()
        for piece in [
            try batch(0, ["a", "b"]), try batch(2, ["aborted"], by: 7), try batch(3, ["c"], by: 8),
            try RecordBatch.endOfTransaction(.abort(coordinatorEpoch: 0), producerID: 7, producerEpoch: 0, timestamp: 1000, baseOffset: 4),
            try batch(5, ["d"], by: 7),
            try RecordBatch.endOfTransaction(.commit(coordinatorEpoch: 0), producerID: 7, producerEpoch: 0, timestamp: 1000, baseOffset: 6),
        ] { bytes.writeImmutableBuffer(piece) }
        var transactions = PartitionTransactions()
        transactions.begin(at: 2)
        transactions.end(begunAt: 2, by: 7, commits: false, markerAt: 4)
        var read = ReadOutcome(records: .bytes(bytes), highWatermark: 7, lastStableOffset: 7, logStart: 0)
        read.aborted = transactions.aborted
        let found = try CommittedRecords(read, from: 1, limit: 1 << 20)
        #expect(found.records.map(\.offset) == [1, 3, 5] && found.nextOffset == 7)
        #expect(found.records.map { $0.value.map { String(buffer: $0) } } == ["b", "c", "d"])
    }
}
