import Foundation
import KafkaRecords
import RecordFormats

/// A record on a page of results. It is copied out of its batch, and long fields are truncated.
package struct BrowsedRecord: Sendable, Encodable {
    struct Bytes: Encodable {
        /// The full size, before truncation.
        var size: Int
        var base64: Data
        var decoded: Decoded?
        /// Why the bytes could not be decoded.
        var problem: String?
        /// The untruncated bytes, until they are decoded. Most records that a search copies never reach the page.
        var pending: EncodedField?

        private enum CodingKeys: CodingKey { case size, base64, decoded, problem }

        /// - Parameter room: how many bytes may be kept. It is reduced by the number kept.
        init(_ buffer: UnsafeRawBufferPointer, room: inout Int) {
            size = buffer.count
            base64 = Data(buffer.prefix(room))
            room -= base64.count
        }
    }

    struct Decoded: Encodable {
        var json: String
        var isTruncated: Bool
        var format: String
        var schema: String?
        /// For exports; nil if the JSON is truncated.
        var hash: String?

        init(_ field: DecodedField, bytesMax: Int) {
            json = String(decoding: field.json.utf8.prefix(bytesMax), as: UTF8.self)
            isTruncated = field.json.utf8.count > bytesMax
            format = field.format
            schema = field.schemaID?.description
            hash = isTruncated ? nil : field.contentHash
        }
    }

    struct Header: Encodable {
        var name: Bytes
        var value: Bytes?
    }

    /// Headers beyond this number are counted, but not returned.
    private static let headersMax = 100
    /// A longer key or value is decoded only if it is requested in full.
    private static let decodedBytesMax = 256 << 10

    var partition: Int32
    var offset: Int64
    var timestamp: Int64
    var key: Bytes?
    var value: Bytes?
    var headers: [Header]
    var headerCount: Int
    /// The id of the producer; nil unless the record was written in a transaction.
    var transactionalProducer: Int64?
    /// Nil unless the record was written in a transaction.
    var transaction: TransactionLookup.Status?

    /// Whether the key or the value has a schema id, if it was decoded as `auto`. Nil if it is null.
    package func hasSchema(isKey: Bool) -> Bool? { (isKey ? key : value).map { $0.decoded?.schema != nil || $0.problem != nil } }

    /// - Parameter bytesMax: the size limit for the key, for the value, and for all headers together.
    init(_ record: RecordView, in batch: RecordBatchHeader, partition: Int32, bytesMax: Int, _ decoder: PageDecoder) throws {
        self.partition = partition
        if batch.isTransactional {
            transactionalProducer = batch.producerID
            transaction = .unknown
        }
        offset = record.offset
        timestamp = record.timestamp
        headerCount = record.headerCount
        func field(_ buffer: UnsafeRawBufferPointer, isKey: Bool) throws -> Bytes {
            var room = bytesMax
            var bytes = Bytes(buffer, room: &room)
            guard let encoded = try decoder.field(of: record, isKey: isKey) else { return bytes }
            if buffer.count <= max(bytesMax, Self.decodedBytesMax) {
                bytes.pending = encoded
            } else {
                bytes.problem = bytesMax < Self.decodedBytesMax ? "too large for the list: load all of it" : "too large for the console"
            }
            return bytes
        }
        key = try record.key.map { try field($0, isKey: true) }
        value = try record.value.map { try field($0, isKey: false) }
        var kept: [Header] = []
        var headerRoom = bytesMax
        try record.forEachHeader { name, value in
            guard kept.count < Self.headersMax else { return }
            kept.append(Header(name: Bytes(name, room: &headerRoom), value: value.map { Bytes($0, room: &headerRoom) }))
        }
        headers = kept
    }
}
