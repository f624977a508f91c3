import Environment
import KafkaProtocol
package import KafkaRecords
import NIOCore
package import Storage

/// The batches of one read that a `read_committed` consumer would see, for features that read a partition's log themselves.
package struct VisibleBatches {
    /// The offset after the last batch that was returned or skipped.
    package private(set) var nextOffset: Int64
    private var bytes: ByteBuffer
    private let aborted: [AbortedTransaction]

    /// Blocks if the read refers to a file.
    /// - Parameter offset: where the read began. The first batch may have earlier records.
    package init(_ read: ReadOutcome, from offset: Int64) throws {
        nextOffset = offset
        bytes = try Self.bytes(of: read.records)
        aborted = read.aborted
    }

    package mutating func next() throws -> RecordBatch? {
        while bytes.readableBytes > 0 {
            let batch = try RecordBatch(parsing: bytes)
            bytes.moveReaderIndex(forwardBy: batch.header.sizeInBytes)
            nextOffset = max(nextOffset, batch.header.lastOffset + 1)
            if !batch.header.isControl, !Self.isAborted(batch.header, aborted) { return batch }
        }
        return nil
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
                if pieces.count == 1 { return try region.read() }
                bytes.writeImmutableBuffer(try region.read())
            }
        }
        return bytes
    }
}
