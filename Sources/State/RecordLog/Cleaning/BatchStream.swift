import Environment
import KafkaRecords
import NIOCore

/// Reads all batches of a segment in order, in large chunks, and verifies their checksums.
struct BatchStream {
    private let file: any DiskFile
    /// Bytes of the file that belong to the segment.
    private let size: Int64
    private let endOffset: Int64
    /// Bytes that have been read from the file but not yet returned.
    private var piece = ByteBuffer()
    /// The file position of the next read.
    private var position: Int64 = 0
    /// The lowest base offset that the next batch may have.
    private var offset: Int64

    private static let pieceBytes = 1 << 20

    init(_ segment: inout SegmentReader) throws(RecordLogError) {
        file = try segment.openFile()
        size = segment.size
        endOffset = segment.endOffset
        offset = segment.baseOffset
    }

    mutating func next() throws(RecordLogError) -> RecordBatch? {
        while true {
            if piece.readableBytes == 0, position == size { return nil }
            do throws(RecordsError) {
                let batch = try RecordBatch(parsing: piece)
                guard batch.header.baseOffset >= offset, batch.header.nextOffset > batch.header.baseOffset,
                    batch.header.nextOffset <= endOffset
                else {
                    throw .corrupt("a batch declares the invalid offset range \(batch.header.baseOffset) to \(batch.header.lastOffset)")
                }
                guard batch.hasValidChecksum else { throw .corrupt("the batch's checksum does not match") }
                piece.moveReaderIndex(forwardBy: batch.header.sizeInBytes)
                offset = batch.header.nextOffset
                return batch
            } catch {
                guard case .incomplete(let needed) = error, position < size else { throw corrupt("\(error)") }
                try read(atLeast: needed)
            }
        }
    }

    private mutating func read(atLeast needed: Int) throws(RecordLogError) {
        let wanted = Int(min(Int64(max(Self.pieceBytes, needed) - piece.readableBytes), size - position))
        var next = ByteBuffer()
        next.reserveCapacity(piece.readableBytes + wanted)
        next.writeImmutableBuffer(piece)
        try SegmentRegion(file: file, position: position, count: wanted).append(to: &next)
        position += Int64(wanted)
        piece = next
    }

    private func corrupt(_ reason: String) -> RecordLogError {
        .corrupt(file: file.path, position: position - Int64(piece.readableBytes), offset: offset, reason: reason)
    }
}
