import Algorithms
import KafkaRecords
import NIOCore

/// Keeps a partition's newest batches in memory, so that caught-up consumers cause no disk reads. Always a contiguous suffix of the log.
struct TailCache {
    private var pieces: [TailPiece] = []
    /// The index of the first live piece. The array is compacted when more than half of it has been evicted.
    private var head = 0
    /// The memory of the pieces' buffers. A buffer can be twice as large as its batches.
    private(set) var byteCount = 0
    /// The newest bytes, which no file has yet, and their first offset. They are never dropped: see ``DelayedWrites``.
    private(set) var delayedByteCount = 0
    private var delayedFrom = Int64.max

    /// Adjacent pieces are merged up to this size, so that many small appends do not produce responses with many buffers.
    static let unitedBytesMax = 32 << 10
    /// An appended piece of this size is left as it is. Merging would copy it several times on every replica, and seldom helps a reader.
    private static let keptBytesMin = 1 << 10

    /// The first cached offset; nil if the cache is empty.
    var startOffset: Int64? { head < pieces.count ? pieces[head].baseOffset : nil }

    mutating func append(_ piece: TailPiece) {
        byteCount += piece.bytes.storageCapacity
        pieces.append(piece)
        if piece.bytes.readableBytes < Self.keptBytesMin { unite() }
    }

    /// Drops the oldest pieces until at most `bytesMax` bytes are held.
    mutating func trim(to bytesMax: Int) {
        guard byteCount > bytesMax else { return }
        while byteCount > bytesMax, head < pieces.count, pieces[head].endOffset <= delayedFrom {
            byteCount -= pieces[head].bytes.storageCapacity
            pieces[head].bytes = ByteBuffer()
            head += 1
        }
        if head == pieces.count {
            pieces = []
            head = 0
        } else if head * 2 > pieces.count {
            pieces.removeFirst(head)
            head = 0
        }
    }

    /// Drops the pieces that are entirely below `offset`.
    mutating func removeBelow(_ offset: Int64) {
        var gone = 0
        for piece in pieces[head...] {
            if piece.endOffset > offset { break }
            gone += piece.bytes.storageCapacity
        }
        trim(to: byteCount - gone)
    }

    /// Notes that the bytes that were just appended, from `offset` on, are in no file.
    mutating func delay(_ bytes: Int, from offset: Int64) {
        delayedByteCount += bytes
        delayedFrom = min(delayedFrom, offset)
    }

    mutating func endDelay() {
        delayedByteCount = 0
        delayedFrom = .max
    }

    /// The bytes that no file has yet. The first piece may have been merged with older batches.
    var delayedPieces: [ByteBuffer] {
        var buffers = pieces[piece(at: delayedFrom)...].map(\.bytes)
        let written = buffers.reduce(0) { $0 + $1.readableBytes } - delayedByteCount
        if written > 0 { buffers[0].moveReaderIndex(forwardBy: written) }
        return buffers
    }

    /// Reads batches of one segment, starting with the batch that contains `offset`.
    ///
    /// - Returns: nil if `offset` is not cached.
    func read(from offset: Int64, upTo limit: Int64, maxBytes: Int, minOneBatch: Bool) -> LogRead? {
        guard let start = startOffset, offset >= start else { return nil }
        let low = piece(at: offset)
        var result = LogRead.empty(at: offset)
        var found: [ByteBuffer] = []
        var number = low
        while number < pieces.count, found.isEmpty || result.byteCount < maxBytes {
            let piece = pieces[number]
            if piece.segment != pieces[low].segment { break }
            let room = max(0, maxBytes - result.byteCount)
            guard let part = piece.batches(from: offset, upTo: limit, room: room, first: minOneBatch && found.isEmpty) else { break }
            if found.isEmpty { result.baseOffset = part.base }
            found.append(part.bytes)
            result.byteCount += part.bytes.readableBytes
            result.nextOffset = part.next
            if part.next < piece.endOffset { break }
            number += 1
        }
        if !found.isEmpty { result.body = .memory(found) }
        return result
    }

    /// The header of the batch that holds an offset, or else of the next one; nil if the offset is not held.
    func header(ofBatchAt offset: Int64) -> RecordBatchHeader? {
        guard let start = startOffset, offset >= start else { return nil }
        let number = piece(at: offset)
        return number < pieces.count ? pieces[number].header(ofBatchAt: offset) : nil
    }

    /// The index of the first piece that ends after `offset`.
    private func piece(at offset: Int64) -> Int {
        pieces[head...].partitioningIndex { $0.endOffset > offset }
    }

    /// Merges the last piece into its predecessor while that is at most twice as large and the result is small. Each byte is copied only a
    /// few times, and the number of pieces stays low. Buffers that readers already hold are not modified.
    private mutating func unite() {
        while pieces.count - head >= 2 {
            let last = pieces[pieces.count - 1]
            let before = pieces[pieces.count - 2]
            let size = last.bytes.readableBytes
            guard before.segment == last.segment, before.bytes.readableBytes <= 2 * size,
                before.bytes.readableBytes + size <= Self.unitedBytesMax
            else { return }
            var bytes = ByteBuffer()
            bytes.reserveCapacity(before.bytes.readableBytes + size)
            bytes.writeImmutableBuffer(before.bytes)
            bytes.writeImmutableBuffer(last.bytes)
            byteCount += bytes.storageCapacity - before.bytes.storageCapacity - last.bytes.storageCapacity
            pieces.removeLast()
            pieces[pieces.count - 1].endOffset = last.endOffset
            pieces[pieces.count - 1].bytes = bytes
        }
    }
}
