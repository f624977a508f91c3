import Foundation
package import KafkaRecords
import NIOCore

/// A record as JSON. Bytes that are not UTF-8 are encoded in base64, in a field whose name says so.
package struct RecordLine: Encodable {
    struct Header: Encodable {
        /// Always present. If it is not UTF-8, `nameBase64` has its exact bytes.
        var name: String
        var nameBase64: String?
        var value: String?
        var valueBase64: String?
    }

    /// Omitted for a record that was read from a file.
    var topic: String?
    var partition: Int32?
    var offset: Int64
    /// Milliseconds since the epoch; -1 for none.
    var timestamp: Int64
    var key: String?
    var keyBase64: String?
    /// Left out for a tombstone.
    var value: String?
    var valueBase64: String?
    var headers: [Header]?
    /// Why the key or the value could not be decoded.
    package var keyError: String?
    package var valueError: String?

    package init(_ record: Record, topic: String? = nil, partition: Int32? = nil) {
        self.topic = topic
        self.partition = partition
        offset = record.offset
        timestamp = record.timestamp
        (key, keyBase64) = Self.text(record.key)
        (value, valueBase64) = Self.text(record.value)
        if !record.headers.isEmpty {
            headers = record.headers.map { header in
                let (value, base64) = Self.text(header.value)
                return Header(
                    name: String(buffer: header.name), nameBase64: Self.text(header.name).base64, value: value, valueBase64: base64)
            }
        }
    }

    private static func text(_ bytes: ByteBuffer?) -> (text: String?, base64: String?) {
        guard let bytes else { return (nil, nil) }
        if let text = String(validating: bytes.readableBytesView, as: UTF8.self) { return (text, nil) }
        return (nil, Data(bytes.readableBytesView).base64EncodedString())
    }
}
