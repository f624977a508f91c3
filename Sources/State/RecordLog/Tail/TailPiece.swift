import Environment
import KafkaRecords
import NIOCore

/// Consecutive whole batches of one segment, in memory.
struct TailPiece {
    /// The base offset of their segment.
    var segment: Int64
    /// The base offset of the first batch.
    var baseOffset: Int64
    /// The offset after the last batch.
    var endOffset: Int64
    var bytes: ByteBuffer

    /// The batches that end at or below `limit` and fit in `room` bytes, starting with the batch that contains or follows `offset`.
    ///
    /// - Parameter first: whether the first batch may exceed `room`.
    /// - Returns: their bytes, their base offset and the offset after them; nil if there are none.
    func batches(from offset: Int64, upTo limit: Int64, room: Int, first: Bool) -> (bytes: ByteBuffer, base: Int64, next: Int64)? {
        if offset <= baseOffset && endOffset <= limit && bytes.readableBytes <= room { return (bytes, baseOffset, endOffset) }
        var start: (position: Int, base: Int64)?
        var next: Int64 = 0
        var end = 0
        bytes.withUnsafeReadableBytes { raw in
            var position = 0
            while raw.count - position >= BatchPrefix.byteCount {
                let batch = BatchPrefix(raw, at: position)
                if batch.nextOffset > limit { break }
                if batch.nextOffset > offset {
                    let from = start?.position ?? position
                    if position + batch.size - from > room && !(first && start == nil) { break }
                    if start == nil { start = (position, batch.baseOffset) }
                    end = position + batch.size
                    next = batch.nextOffset
                    if end - from >= room { break }
                }
                position += batch.size
            }
        }
        guard let start, let slice = bytes.getSlice(at: bytes.readerIndex + start.position, length: end - start.position) else {
            return nil
        }
        return (slice, start.base, next)
    }

    /// The header of the batch that contains or follows `offset`; nil if the piece ends before it.
    func header(ofBatchAt offset: Int64) -> RecordBatchHeader? {
        bytes.withUnsafeReadableBytes { raw in
            var position = 0
            while raw.count - position >= BatchPrefix.byteCount {
                let batch = BatchPrefix(raw, at: position)
                guard batch.nextOffset <= offset else {
                    do throws(RecordsError) {
                        return try RecordBatchHeader(parsing: UnsafeRawBufferPointer(rebasing: raw[position...]))
                    } catch {
                        violated("a batch in memory must be valid, because it was validated when it was produced: \(error)")
                    }
                }
                position += batch.size
            }
            return nil
        }
    }
}

/// The header fields needed to iterate over batches that are known to be complete and valid.
struct BatchPrefix {
    /// The header's size up to and including the last offset delta.
    static let byteCount = 27

    let baseOffset: Int64
    let size: Int
    let nextOffset: Int64

    init(_ bytes: UnsafeRawBufferPointer, at position: Int) {
        baseOffset = Int64(bigEndian: bytes.loadUnaligned(fromByteOffset: position, as: Int64.self))
        size = 12 + Int(Int32(bigEndian: bytes.loadUnaligned(fromByteOffset: position + 8, as: Int32.self)))
        let delta = Int32(bigEndian: bytes.loadUnaligned(fromByteOffset: position + 23, as: Int32.self))
        nextOffset = baseOffset + Int64(delta) + 1
    }
}
