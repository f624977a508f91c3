import Environment
import NIOCore

/// Encodes records as gRPC messages for `PublishMessage`: each is a length-prefixed `PublishRequest` with a `Record`.
///
/// Hand-written because it runs for every record, and SwiftProtobuf would copy the key and value four times.
extension ByteBuffer {
    /// - Parameter time: in nanoseconds since 1970.
    mutating func write(_ record: PublishedRecord, time: Int64) {
        // SeaweedMQ's subscribers, SQL and Parquet files skip records without a key, so use the offset as the key.
        let key = record.key.flatMap { $0.readableBytes > 0 ? $0 : nil } ?? ByteBuffer(string: String(record.offset))
        let value = record.value ?? ByteBuffer()
        let time = UInt64(max(time, 0))
        let length = Self.fieldSize(key) + (value.readableBytes > 0 ? Self.fieldSize(value) : 0) + 1 + Self.size(time)
        let messageLength = 1 + Self.size(UInt64(length)) + length
        reserveCapacity(minimumWritableBytes: 5 + messageLength)
        writeMessageHead(length: messageLength)
        writeLength(length, field: 2)
        writeField(1, key)
        if value.readableBytes > 0 { writeField(2, value) }
        writeInteger(UInt8(3 << 3))
        writeNumber(time)
    }

    private mutating func writeField(_ field: UInt8, _ content: ByteBuffer) {
        writeLength(content.readableBytes, field: field)
        writeImmutableBuffer(content)
    }

    private mutating func writeLength(_ length: Int, field: UInt8) {
        writeInteger(field << 3 | 2)
        writeNumber(UInt64(length))
    }

    private mutating func writeNumber(_ number: UInt64) {
        var rest = number
        while rest > 127 {
            writeInteger(UInt8(truncatingIfNeeded: rest) | 128)
            rest >>= 7
        }
        writeInteger(UInt8(rest))
    }

    private static func fieldSize(_ content: ByteBuffer) -> Int { 1 + size(UInt64(content.readableBytes)) + content.readableBytes }

    private static func size(_ number: UInt64) -> Int { max(1, (64 - number.leadingZeroBitCount + 6) / 7) }
}
