import Environment
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import Storage

/// The records of one read that a `read_committed` consumer would see.
struct CommittedRecords: Sendable {
    private(set) var records: [PublishedRecord] = []
    /// The offset after the last batch, even if that batch was skipped. It is lower if the rows have reached ``rowBytesMax``.
    private(set) var nextOffset: Int64
    private(set) var byteCount = 0
    /// Whether a value has a schema id for which its row has no columns.
    private(set) var lacksSchema = false
    /// The number of rows that have only the envelope, because their values cannot be decoded.
    private(set) var undecodedCount = 0

    /// Rows can be much larger than their records. Beyond this size, the other records are left for the next read.
    private static let rowBytesMax = 4 << 20

    /// Blocks if the read refers to a file.
    /// - Parameters:
    ///   - offset: the first offset to include. It may be in the middle of a batch.
    ///   - limit: the maximum decompressed size of a batch, in bytes.
    ///   - rows: nil in the format `raw`.
    init(_ read: ReadOutcome, from offset: Int64, limit: Int, rows: PublishedRows? = nil) throws {
        nextOffset = offset
        var batches = try VisibleBatches(read, from: offset)
        while let batch = try batches.next() {
            for record in try batch.records(limit: limit) where record.offset >= offset {
                records.append(PublishedRecord(offset: record.offset, timestamp: record.timestamp, key: record.key, value: record.value))
                byteCount += (record.key?.readableBytes ?? 0) + (record.value?.readableBytes ?? 0) + MemoryLayout<PublishedRecord>.stride
                guard let (fields, failure) = rows?.row(of: record) else { continue }
                if failure != nil { undecodedCount += 1 }
                if failure == .unknownSchema { lacksSchema = true }
                records[records.count - 1].fields = fields
                byteCount += fields.reduce(0) { $0 + Self.size(of: $1) }
                guard byteCount >= Self.rowBytesMax else { continue }
                nextOffset = record.offset + 1
                return
            }
        }
        nextOffset = batches.nextOffset
    }

    /// Bytes are shared with the record.
    private static func size(of field: PublishedField) -> Int {
        let own = MemoryLayout<PublishedField>.stride + field.name.utf8.count
        if case .string(let text) = field.value { return own + text.utf8.count }
        return own
    }
}
