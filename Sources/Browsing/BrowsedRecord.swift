import Foundation
import KafkaRecords

/// A record for a page: copied out of its batch, and cut if it is long.
public struct BrowsedRecord: Sendable, Encodable {
    struct Bytes: Encodable {
        /// Of all of them, also of those that were cut off.
        var size: Int
        var base64: Data

        /// - Parameter room: how many may be kept; less by those that were.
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

    /// Further ones are only counted.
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

    /// - Parameter bytesMax: of the key, of the value, and of all headers together.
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
