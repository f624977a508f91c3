import KafkaMessages
import KafkaRecords
import NIOCore
import Testing

@testable import KafkaClient

struct ConsumerTests {
    private let place = TopicPartition("t", 0)

    private func batch(at offset: Int64, of producer: Int64, _ values: String...) throws -> ByteBuffer {
        var options = RecordBatchBuilder.Options()
        (options.baseOffset, options.producerID, options.isTransactional) = (offset, producer, true)
        (options.producerEpoch, options.baseSequence) = (0, 0)
        var builder = RecordBatchBuilder(options)
        for value in values { try builder.append(key: nil, value: ByteBuffer(string: value), timestamp: 1) }
        return try builder.finish()
    }

    private func marker(at offset: Int64, of producer: Int64, _ marker: ControlMarker) throws -> ByteBuffer {
        try RecordBatch.endOfTransaction(marker, producerID: producer, producerEpoch: 0, timestamp: 1, baseOffset: offset)
    }

    @Test func abortedRecordsAndMarkersArePassedOver() throws {
        let log = try [
            batch(at: 0, of: 1, "before", "a"), batch(at: 2, of: 2, "void"), marker(at: 3, of: 1, .commit(coordinatorEpoch: 0)),
            marker(at: 4, of: 2, .abort(coordinatorEpoch: 0)), batch(at: 5, of: 2, "b"), marker(at: 6, of: 2, .commit(coordinatorEpoch: 0)),
        ]
        var reader = PartitionReader(place, at: 1)
        try reader.read(
            ByteBuffer(bytes: log.flatMap(\.readableBytesView)), aborted: [.with { ($0.producerId, $0.firstOffset) = (2, 2) }],
            batchBytesMax: 1000)
        let first = reader.take(1).map(\.text)
        #expect(first == ["a"] && reader.position == 5)
        let rest = reader.take(9).map(\.text)
        #expect(rest == ["b"] && reader.position == 7)
    }

    @Test func aDamagedBatchIsNotPassedOver() throws {
        var bytes = try batch(at: 0, of: 1, "value")
        bytes.setString("V", at: bytes.writerIndex - 3)
        var reader = PartitionReader(place, at: 0)
        #expect(throws: KafkaClientError.self) { try reader.read(bytes, aborted: [], batchBytesMax: 1000) }
        #expect(reader.position == 0)
    }

    @Test func eachPartitionGoesToOneMemberThatAskedForIt() {
        func shares(_ assignor: PartitionAssignor) -> [String: String] {
            assignor.assign(["a": ["s", "t"], "b": ["s", "t", "u"], "c": ["none"]], ["s": 3, "t": 3, "u": 1, "none": 0])
                .mapValues { $0.map(\.description).joined(separator: " ") }
        }
        #expect(shares(.range) == ["a": "s-0 s-1 t-0 t-1", "b": "s-2 t-2 u-0", "c": ""])
        #expect(shares(.roundRobin) == ["a": "s-0 s-2 t-1", "b": "s-1 t-0 t-2 u-0", "c": ""])
    }
}
