public import NIOCore

/// A record batch of magic 2: its parsed header, and its bytes as a slice of the original buffer.
public struct RecordBatch: Sendable {
    /// Parsed from ``bytes``.
    public let header: RecordBatchHeader
    /// The readable bytes are exactly the batch, including its header.
    public let bytes: ByteBuffer

    /// Parses the batch at `index` (absolute; the reader index if nil), without a copy. Ignores any bytes after the batch. Does not verify
    /// the checksum or the records.
    ///
    /// - Throws: as `RecordBatchHeader.init(parsing:)`, and ``RecordsError/incomplete(needed:)`` if the batch is truncated.
    public init(parsing buffer: ByteBuffer, at index: Int? = nil) throws(RecordsError) {
        let start = index ?? buffer.readerIndex
        header = try RecordBatchHeader(parsing: buffer, at: start)
        guard let bytes = buffer.getSlice(at: start, length: header.sizeInBytes) else { throw .incomplete(needed: header.sizeInBytes) }
        self.bytes = bytes
    }

    /// The consecutive batches in `buffer`, as slices. A truncated last batch is ignored, because a Fetch response may end with one.
    ///
    /// - Throws: as `RecordBatchHeader.init(parsing:)`, except for truncation.
    public static func all(in buffer: ByteBuffer) throws(RecordsError) -> [RecordBatch] {
        var batches: [RecordBatch] = []
        var index = buffer.readerIndex
        while index < buffer.writerIndex {
            do throws(RecordsError) {
                let batch = try RecordBatch(parsing: buffer, at: index)
                batches.append(batch)
                index += batch.header.sizeInBytes
            } catch .incomplete {
                break
            }
        }
        return batches
    }

    public var hasValidChecksum: Bool { header.matchesChecksum(of: bytes) }
}
