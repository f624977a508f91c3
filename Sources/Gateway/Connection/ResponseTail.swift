import NIOCore

/// Small responses that leave together, behind everything given to the connection's output.
struct ResponseTail {
    /// Responses of at most this many bytes are copied together...
    static var copiedBytesMax: Int { 2048 }
    /// ...into buffers of at most this many: one write of the socket for many responses of a pipelining client.
    private static var bytesMax: Int { 16384 }

    private var buffer: ByteBuffer?

    /// - Returns: the earlier responses, if the new one does not fit behind them. They must be written now.
    mutating func add(_ bytes: ByteBuffer) -> ByteBuffer? {
        guard var joined = buffer.take() else {
            // The only response of a turn is not copied at all.
            buffer = bytes
            return nil
        }
        let total = joined.readableBytes + bytes.readableBytes
        if total > Self.bytesMax {
            buffer = bytes
            return joined
        }
        if joined.writableBytes < bytes.readableBytes {
            var larger = ByteBufferAllocator().buffer(capacity: max(1024, min(4 * total, Self.bytesMax)))
            larger.writeImmutableBuffer(joined)
            joined = larger
        }
        joined.writeImmutableBuffer(bytes)
        buffer = joined
        return nil
    }

    mutating func take() -> ByteBuffer? { buffer.take() }
}
