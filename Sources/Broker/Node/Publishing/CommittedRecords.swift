import Environment
import KafkaProtocol
import KafkaRecords
import NIOCore
import Storage

/// The records of one read that a `read_committed` consumer would see.
struct CommittedRecords: Sendable {
    private(set) var records: [PublishedRecord] = []
    /// The offset after the last batch, even if that batch was skipped.
    private(set) var nextOffset: Int64
    private(set) var byteCount = 0

    /// Blocks if the read refers to a file.
    /// - Parameters:
    ///   - offset: the first offset to include. It may be in the middle of a batch.
    ///   - limit: the maximum decompressed size of a batch, in bytes.
    init(_ read: ReadOutcome, from offset: Int64, limit: Int) throws {
        nextOffset = offset
        var bytes = try Self.bytes(of: read.records)
        while bytes.readableBytes > 0 {
            let batch = try RecordBatch(parsing: bytes)
            bytes.moveReaderIndex(forwardBy: batch.header.sizeInBytes)
            nextOffset = max(nextOffset, batch.header.lastOffset + 1)
            if batch.header.isControl || Self.isAborted(batch.header, read.aborted) { continue }
            for record in try batch.records(limit: limit) where record.offset >= offset {
                records.append(PublishedRecord(offset: record.offset, timestamp: record.timestamp, key: record.key, value: record.value))
                byteCount += (record.key?.readableBytes ?? 0) + (record.value?.readableBytes ?? 0) + MemoryLayout<PublishedRecord>.stride
            }
        }
    }

    private static func isAborted(_ header: RecordBatchHeader, _ aborted: [AbortedTransaction]) -> Bool {
        header.isTransactional
            && aborted.contains { $0.producerID == header.producerID && ($0.firstOffset...$0.lastOffset).contains(header.baseOffset) }
    }

    private static func bytes(of data: RecordData) throws -> ByteBuffer {
        if let buffer = data.buffer { return buffer }
        guard case .pieces(let pieces) = data else { return ByteBuffer() }
        var bytes = ByteBuffer()
        for piece in pieces {
            switch piece {
            case .bytes(let part): bytes.writeImmutableBuffer(part)
            case .file(let region):
                guard let region = region as? DiskRegion else { violated("a file region in a read result must be a DiskRegion") }
                bytes.writeImmutableBuffer(try region.read())
            }
        }
        return bytes
    }
}
