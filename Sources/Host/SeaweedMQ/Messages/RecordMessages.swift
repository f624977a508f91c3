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
        let valueSize = record.fields?.reduce(0) { $0 + Self.fieldSize(Self.entrySize($1)) } ?? value.readableBytes
        let time = UInt64(max(time, 0))
        let length = Self.fieldSize(key.readableBytes) + (valueSize > 0 ? Self.fieldSize(valueSize) : 0) + 1 + Self.size(time)
        let messageLength = 1 + Self.size(UInt64(length)) + length
        reserveCapacity(minimumWritableBytes: 5 + messageLength)
        writeMessageHead(length: messageLength)
        writeProtobuf(field: 2, length: length)
        writeProtobuf(field: 1, bytes: key)
        if valueSize > 0 { writeProtobuf(field: 2, length: valueSize) }
        if let fields = record.fields {
            for field in fields { writeEntry(field) }
        } else {
            writeImmutableBuffer(value)
        }
        writeProtobuf(field: 3, number: Int64(time))
    }

    /// A row is a `RecordValue`, whose field 1 maps names to messages of the type `Value`. That type has one field for each kind.
    private mutating func writeEntry(_ field: PublishedField) {
        writeProtobuf(field: 1, length: Self.entrySize(field))
        writeProtobuf(field: 1, length: field.name.utf8.count)
        writeString(field.name)
        writeProtobuf(field: 2, length: Self.size(of: field.value))
        switch field.value {
        case .boolean(let flag): writeProtobuf(field: 1, number: flag ? 1 : 0)
        case .long(let number): writeProtobuf(field: 3, number: number)
        case .double(let number):
            writeInteger(UInt8(5 << 3 | 1))
            writeInteger(number.bitPattern, endianness: .little)
        case .bytes(let bytes): writeProtobuf(field: 6, bytes: bytes)
        case .string(let text):
            writeProtobuf(field: 7, length: text.utf8.count)
            writeString(text)
        }
    }

    private static func entrySize(_ field: PublishedField) -> Int { fieldSize(field.name.utf8.count) + fieldSize(size(of: field.value)) }

    private static func size(of value: PublishedField.Value) -> Int {
        switch value {
        case .boolean: 2
        case .long(let number): 1 + size(UInt64(bitPattern: number))
        case .double: 9
        case .bytes(let bytes): fieldSize(bytes.readableBytes)
        case .string(let text): fieldSize(text.utf8.count)
        }
    }

    private static func fieldSize(_ length: Int) -> Int { 1 + size(UInt64(length)) + length }

    private static func size(_ number: UInt64) -> Int { max(1, (64 - number.leadingZeroBitCount + 6) / 7) }
}
