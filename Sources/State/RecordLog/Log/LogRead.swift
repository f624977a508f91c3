package import NIOCore

/// The result of a read: whole record batches from one segment.
package struct LogRead: Sendable {
    package enum Body: Sendable {
        /// There are no batches below the limit, or the first batch exceeds the size limit.
        case empty
        /// From the tail cache, in order. Each buffer holds whole batches.
        case memory([ByteBuffer])
        /// From a segment file: to be sent with `sendfile`, or read with ``SegmentRegion/readBytes(allocator:)``.
        case file(SegmentRegion)
    }

    /// The base offset of the first batch. It is above the requested offset only after compaction. An empty read has the requested offset.
    package var baseOffset: Int64
    /// The offset after the last batch, where the next read starts.
    package var nextOffset: Int64
    package var byteCount: Int
    package var body: Body

    package init(baseOffset: Int64, nextOffset: Int64, byteCount: Int, body: Body) {
        self.baseOffset = baseOffset
        self.nextOffset = nextOffset
        self.byteCount = byteCount
        self.body = body
    }

    static func empty(at offset: Int64) -> LogRead { LogRead(baseOffset: offset, nextOffset: offset, byteCount: 0, body: .empty) }

    /// The batches in one buffer. May block to read them from the disk.
    package func bytes() throws(RecordLogError) -> ByteBuffer {
        switch body {
        case .empty: return ByteBuffer()
        case .memory(let pieces):
            if pieces.count == 1 { return pieces[0] }
            var all = ByteBuffer()
            all.reserveCapacity(byteCount)
            for piece in pieces { all.writeImmutableBuffer(piece) }
            return all
        case .file(let region): return try region.readBytes()
        }
    }
}
