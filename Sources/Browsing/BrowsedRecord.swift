import Foundation
import KafkaRecords

/// A record on a page of results. It is copied out of its batch, and long fields are truncated.
package struct BrowsedRecord: Sendable, Encodable {
    struct Bytes: Encodable {
        /// The full size, before truncation.
        var size: Int
        var base64: Data

        /// - Parameter room: how many bytes may be kept. It is reduced by the number kept.
        init(_ buffer: UnsafeRawBufferPointer, room: inout Int) {
            size = buffer.count
            base64 = Data(buffer.prefix(room))
            room -= base64.count
        }
    }

    struct Header: Encodable {
        var name: Bytes
        var value: Bytes?
    }

    /// Headers beyond this number are counted, but not returned.
    private static let headersMax = 100

    var partition: Int32
    var offset: Int64
    var timestamp: Int64
    var key: Bytes?
    var value: Bytes?
    var headers: [Header]
    var headerCount: Int
    /// Whether it was written in a transaction, which may be open or aborted.
    var isTransactional: Bool

    /// - Parameter bytesMax: the size limit for the key, for the value, and for all headers together.
    init(_ record: RecordView, partition: Int32, isTransactional: Bool, bytesMax: Int) throws {
        (self.partition, self.isTransactional) = (partition, isTransactional)
        (offset, timestamp, headerCount) = (record.offset, record.timestamp, record.headerCount)
        var (keyRoom, valueRoom, headerRoom) = (bytesMax, bytesMax, bytesMax)
        key = record.key.map { Bytes($0, room: &keyRoom) }
        value = record.value.map { Bytes($0, room: &valueRoom) }
        var kept: [Header] = []
        try record.forEachHeader { name, value in
            guard kept.count < Self.headersMax else { return }
            kept.append(Header(name: Bytes(name, room: &headerRoom), value: value.map { Bytes($0, room: &headerRoom) }))
        }
        headers = kept
    }
}
