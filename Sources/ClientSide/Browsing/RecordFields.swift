import KafkaClient
import KafkaRecords
import NIOCore
import RecordFormats

/// A record's key or its value.
package enum RecordPart: String, CaseIterable, Sendable {
    case value, key
}

/// The bytes of a record, whether it is in a batch or was consumed. They are valid only within the call that supplied them.
protocol RecordFields {
    var key: UnsafeRawBufferPointer? { get }
    var value: UnsafeRawBufferPointer? { get }
    var headerCount: Int { get }
    func forEachHeader(_ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer?) -> Void) throws
}

extension RecordFields {
    /// Nil if there is nothing to decode.
    func encodedField(isKey: Bool, as format: FieldFormat) throws -> EncodedField? {
        guard let bytes = isKey ? key : value else { return nil }
        var header: [UInt8]?
        if headerCount > 0 {
            let wanted = EncodedField.schemaHeader(isKey: isKey).utf8
            try forEachHeader { name, value in if name.elementsEqual(wanted) { header = value.map { Array($0) } } }
        }
        return EncodedField(bytes, as: format, isKey: isKey, header: header)
    }
}

extension RecordView: RecordFields {}

/// The fields of a `ConsumerRecord` or a `ProducerRecord`.
struct BufferedFields: RecordFields {
    let key: UnsafeRawBufferPointer?
    let value: UnsafeRawBufferPointer?
    private let headers: [RecordHeader]

    static func with<Value>(key: ByteBuffer?, value: ByteBuffer?, headers: [RecordHeader], _ body: (Self) throws -> Value) rethrows -> Value
    {
        try withBytes(of: key) { key in try withBytes(of: value) { value in try body(Self(key: key, value: value, headers: headers)) } }
    }

    var headerCount: Int { headers.count }

    func forEachHeader(_ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer?) -> Void) {
        for header in headers { header.name.withUnsafeReadableBytes { name in Self.withBytes(of: header.value) { body(name, $0) } } }
    }

    /// Whether the key or the value is not null, and has no schema id.
    func isPlain(_ part: RecordPart) throws -> Bool {
        guard (part == .key ? key : value) != nil else { return false }
        return try encodedField(isKey: part == .key, as: .auto)?.schemaID == nil
    }

    private static func withBytes<Value>(of buffer: ByteBuffer?, _ body: (UnsafeRawBufferPointer?) throws -> Value) rethrows -> Value {
        guard let buffer else { return try body(nil) }
        return try buffer.withUnsafeReadableBytes { try body($0) }
    }
}
