public import NIOCore

/// Splits a byte stream into frames. Each is a 4-byte big-endian length followed by that many bytes.
///
/// A frame that fits within one read is a slice of that read, without a copy. A longer frame gets its own buffer, into which further reads
/// are copied. The length is checked before anything is allocated.
public struct FrameSplitter {
    public enum Step {
        case frame(ByteBuffer)
        /// All received bytes have been consumed.
        case needsBytes
        /// The length prefix is out of range. The stream cannot be read any further.
        case invalidLength(Int32)
    }

    /// The read that is being split. It is released once consumed, so that an idle connection does not retain a read buffer.
    private var current = ByteBuffer()
    /// Reads that arrived before `current` was consumed, oldest first.
    private var waiting: [ByteBuffer] = []
    /// The first bytes of a length prefix that is split across reads.
    private var prefix: UInt32 = 0
    private var prefixBytes: UInt8 = 0
    /// An incomplete frame that is split across reads.
    private var partial: ByteBuffer?
    private var partialLength = 0

    /// The announced length of the incomplete frame; 0 if there is none.
    public var bytesBegun: Int { partialLength }
    /// Bytes received of the incomplete frame.
    public var bytesReceived: Int { partial?.readableBytes ?? 0 }
    /// Whether part of a frame, or of its length prefix, has been received.
    public var isMidFrame: Bool { partial != nil || prefixBytes > 0 }

    public init() {}

    public mutating func append(_ bytes: ByteBuffer) {
        guard bytes.readableBytes > 0 else { return }
        if current.readableBytes == 0, waiting.isEmpty { current = bytes } else { waiting.append(bytes) }
    }

    /// - Parameter trustsLength: whether to allocate an incomplete frame's announced length up front, or to grow as bytes arrive.
    public mutating func next(frameBytesMax: Int, trustsLength: Bool = true) -> Step {
        while true {
            guard current.readableBytes > 0 else {
                guard advance() else { return .needsBytes }
                continue
            }
            if partial != nil {
                guard let frame = fillPartial() else { continue }
                return .frame(frame)
            }
            guard let length = readLength() else { continue }
            guard length > 0, Int(length) <= frameBytesMax else { return .invalidLength(length) }
            if let frame = current.readSlice(length: Int(length)) { return .frame(frame) }
            partialLength = Int(length)
            partial = ByteBufferAllocator().buffer(capacity: trustsLength ? partialLength : 0)
        }
    }

    /// Discards all buffered bytes.
    public mutating func clear() { self = FrameSplitter() }

    /// Moves on to the next read. Returns false if there is none.
    private mutating func advance() -> Bool {
        guard !waiting.isEmpty else {
            current = ByteBuffer()
            return false
        }
        // The queue is short, because the connection stops reading while reads are queued.
        current = waiting.removeFirst()
        return true
    }

    /// Reads the length prefix, at once or byte by byte. Returns nil if the current read ends within it.
    private mutating func readLength() -> Int32? {
        if prefixBytes == 0, let length = current.readInteger(as: Int32.self) { return length }
        while prefixBytes < 4 {
            guard let byte = current.readInteger(as: UInt8.self) else { return nil }
            prefix = prefix << 8 | UInt32(byte)
            prefixBytes += 1
        }
        let length = Int32(bitPattern: prefix)
        prefix = 0
        prefixBytes = 0
        return length
    }

    /// Copies bytes from the current read into the incomplete frame. Returns the frame once it is complete.
    private mutating func fillPartial() -> ByteBuffer? {
        guard var frame = partial.take() else { return nil }
        var part = current.readSlice(length: min(current.readableBytes, partialLength - frame.readableBytes)) ?? ByteBuffer()
        if frame.writableBytes < part.readableBytes {
            // Grow in large steps, so that a frame of ordinary size is moved at most once.
            frame.reserveCapacity(min(partialLength, 4 * (frame.readableBytes + part.readableBytes)))
        }
        frame.writeBuffer(&part)
        guard frame.readableBytes == partialLength else {
            partial = frame
            return nil
        }
        partialLength = 0
        return frame
    }
}
