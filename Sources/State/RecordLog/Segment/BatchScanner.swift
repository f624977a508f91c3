import CChecksums
import Environment
import KafkaRecords

/// Iterates over the batches of a segment file from a batch boundary. It reads little more than their headers.
struct BatchScanner {
    /// A batch's position and header.
    struct Frame {
        var position: Int64
        var header: RecordBatchHeader
        /// The lowest base offset that the batch could have, given the batches before it.
        var leastOffset: Int64

        var size: Int { header.sizeInBytes }
        var end: Int64 { position + Int64(header.sizeInBytes) }
    }

    private let file: any DiskFile
    /// Bytes of the file that belong to the segment.
    private let limit: Int64
    private let endOffset: Int64
    /// Below this limit, adding an offset delta to an offset cannot overflow.
    private static let endOffsetMax = Int64.max - Int64(Int32.max) - 1
    /// Where the next batch begins.
    private(set) var position: Int64
    /// The least offset the next batch may have.
    private(set) var offset: Int64
    /// Buffers the file's bytes from `chunkStart` on.
    private var chunk: [UInt8]
    private var chunkStart: Int64 = 0
    private var chunkCount = 0

    /// - Parameters:
    ///   - offset: the least offset the batch at `position` may have.
    ///   - limit: bytes of the file that belong to the segment.
    ///   - endOffset: no batch reaches beyond it.
    ///   - chunkBytes: how much to read at a time.
    init(
        _ file: any DiskFile, from position: Int64, offset: Int64, limit: Int64, endOffset: Int64 = .max, chunkBytes: Int = 4096
    ) {
        self.file = file
        self.limit = limit
        self.endOffset = min(endOffset, Self.endOffsetMax)
        self.position = position
        self.offset = offset
        chunk = [UInt8](repeating: 0, count: max(chunkBytes, RecordBatchHeader.byteCount))
    }

    /// The next batch; nil at the end of the segment.
    ///
    /// - Throws: ``RecordLogError/corrupt(file:position:offset:reason:)`` if the header is invalid, or does not fit this segment.
    mutating func next() throws(RecordLogError) -> Frame? {
        guard position < limit else { return nil }
        let start = try fill()
        let header: RecordBatchHeader
        do throws(RecordsError) {
            let count = chunkCount
            header = try chunk.withUnsafeBufferPointer { (bytes) throws(RecordsError) in
                try RecordBatchHeader(parsing: UnsafeRawBufferPointer(rebasing: UnsafeRawBufferPointer(bytes)[start..<count]))
            }
        } catch {
            throw corrupt("\(error)")
        }
        guard header.baseOffset >= offset, header.baseOffset < endOffset, header.nextOffset <= endOffset else {
            throw corrupt(
                "a batch declares an invalid offset range: base offset \(header.baseOffset), offset count \(Int64(header.lastOffsetDelta) + 1)"
            )
        }
        guard Int64(header.sizeInBytes) <= limit - position else {
            throw corrupt("a batch of \(header.sizeInBytes) bytes extends past the end of the segment at byte \(limit)")
        }
        let frame = Frame(position: position, header: header, leastOffset: offset)
        position = frame.end
        offset = header.nextOffset
        return frame
    }

    /// Computes a batch's checksum from the bytes in the file.
    mutating func checksum(of frame: Frame) throws(RecordLogError) -> UInt32 {
        var checksum: UInt32 = 0
        var next = frame.position + Self.uncheckedBytes
        while next < frame.end {
            if next < chunkStart || next >= chunkStart + Int64(chunkCount) {
                try load(at: next, needing: frame.end - next, for: (frame.position, frame.leastOffset))
            }
            let start = Int(next - chunkStart)
            let count = min(chunkCount - start, Int(frame.end - next))
            checksum = chunk.withUnsafeBytes { martlet_crc32c(checksum, $0.baseAddress?.advanced(by: start), count) }
            next += Int64(count)
        }
        return checksum
    }

    /// The base offset that the next batch declares; nil at the end of the segment.
    mutating func nextBaseOffset() throws(RecordLogError) -> Int64? {
        guard limit - position >= Int64(RecordBatchHeader.byteCount) else { return nil }
        let start = try fill()
        return chunk.withUnsafeBytes { Int64(bigEndian: $0.loadUnaligned(fromByteOffset: start, as: Int64.self)) }
    }

    /// Bytes at the start of a batch that its checksum does not cover, the checksum included.
    private static let uncheckedBytes: Int64 = 21

    /// Loads the next batch's header unless the chunk already holds it.
    ///
    /// - Returns: the header's position in the chunk.
    private mutating func fill() throws(RecordLogError) -> Int {
        if position >= chunkStart, position + Int64(RecordBatchHeader.byteCount) <= chunkStart + Int64(chunkCount) {
            return Int(position - chunkStart)
        }
        try load(at: position, needing: Int64(RecordBatchHeader.byteCount), for: (position, offset))
        return 0
    }

    /// - Parameter batch: the batch that an error names.
    private mutating func load(at start: Int64, needing: Int64, for batch: (position: Int64, offset: Int64)) throws(RecordLogError) {
        let wanted = Int(min(Int64(chunk.count), limit - start))
        var failure: DiskError?
        chunkStart = start
        chunkCount = chunk.withUnsafeMutableBytes { space in
            do throws(DiskError) {
                return try file.read(at: start, into: UnsafeMutableRawBufferPointer(rebasing: space[..<wanted]))
            } catch {
                failure = error
                return 0
            }
        }
        if let failure, !failure.isReadFailure { throw .disk(failure) }
        guard chunkCount < min(wanted, Int(needing)) else { return }
        let reason = failure?.description ?? "the file is shorter than the segment's \(limit) bytes"
        throw .corrupt(file: file.path, position: batch.position, offset: batch.offset, reason: reason)
    }

    func corrupt(_ reason: String) -> RecordLogError { .corrupt(file: file.path, position: position, offset: offset, reason: reason) }
}

extension BatchScanner {
    /// Scans a segment from an index entry, or from its start if `hint` is nil.
    init(_ file: any DiskFile, of segment: SegmentReader, from hint: SegmentIndex.Entry?) {
        self.init(
            file, of: segment, from: Int64(hint?.position ?? 0), offset: segment.baseOffset + Int64(hint?.relativeOffset ?? 0))
    }

    init(_ file: any DiskFile, of segment: SegmentReader, from position: Int64, offset: Int64) {
        self.init(file, from: position, offset: offset, limit: segment.size, endOffset: segment.endOffset)
    }
}
