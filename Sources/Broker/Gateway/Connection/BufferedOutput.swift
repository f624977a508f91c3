import KafkaProtocol
import NIOCore

/// Wraps a connection's socket to save system calls: it joins small responses, and skips calls that would change nothing.
///
/// This is a class because the socket may call back into the connection from any of these methods.
final class BufferedOutput {
    private let socket: any ConnectionOutput
    private var tail = ResponseTail()
    /// Whether a response was written since the last flush.
    private var needsFlush = false
    /// The last value passed to the socket's `setReading`.
    private(set) var isReading = true
    /// Whether the socket accepts more bytes. See ``ConnectionOutput/write(_:)``.
    var isWritable = true

    init(_ socket: any ConnectionOutput) { self.socket = socket }

    func write(_ response: WireOutput) {
        needsFlush = true
        for piece in response.pieces {
            if case .bytes(let bytes) = piece, bytes.readableBytes <= ResponseTail.copiedBytesMax {
                if let full = tail.add(bytes) { socket.write(.bytes(full)) }
            } else {
                writeTail()
                socket.write(piece)
            }
        }
    }

    func flush() {
        writeTail()
        guard needsFlush else { return }
        needsFlush = false
        socket.flush()
    }

    func setReading(_ reading: Bool) {
        guard isReading != reading else { return }
        isReading = reading
        socket.setReading(reading)
    }

    func close(afterSending: Bool) {
        if afterSending {
            writeTail()
            socket.flush()
        }
        socket.close(afterSending: afterSending)
    }

    /// Drops the responses that have not reached the socket.
    func discard() { tail = ResponseTail() }

    private func writeTail() {
        if let bytes = tail.take() { socket.write(.bytes(bytes)) }
    }
}

/// Joins small responses into one buffer, which follows everything already written to the socket.
private struct ResponseTail {
    /// Responses of at most this many bytes are copied together...
    static var copiedBytesMax: Int { 2048 }
    /// ...into buffers of at most this many, so that one write carries many responses to a pipelining client.
    private static var bytesMax: Int { 16384 }

    private var buffer: ByteBuffer?

    ///
    /// - Returns: the earlier responses, if the new one does not fit after them. They must be written now.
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
