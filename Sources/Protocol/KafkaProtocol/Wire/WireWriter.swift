import NIOCore

/// Encodes messages into its own buffer, and returns them as ``WireOutput``.
///
/// It is reusable: ``take()`` and ``takeFrame()`` return the output and leave the writer empty, keeping its memory. Writes do not throw. A
/// value that cannot be encoded marks the output as failed, and taking the output then throws.
public struct WireWriter: ~Copyable {
    /// A piece that is referenced from the output instead of being copied into the buffer.
    struct Insertion {
        /// The offset in the writer's buffer at which the piece belongs.
        var offset: Int
        var piece: WirePiece
    }

    /// Record data up to this size is copied into the writer. Larger data becomes a separate piece.
    public static let copiedBytesMax = 4096

    @usableFromInline var base: UnsafeMutableRawPointer
    @usableFromInline var capacity: Int
    /// The bytes in the writer's buffer, excluding insertions.
    @usableFromInline var count = 0
    var insertions: [Insertion] = []
    var insertedBytes = 0
    var failed = false
    /// Whether strings longer than ``DecodingLimits/kafkaStringBytesMax`` are truncated to that length. Kafka's Java client rejects an
    /// entire response that contains a longer one.
    public var shortensStrings = false
    /// The first error code written since ``beginFrame()``, kept after the frame is taken. Metrics report it as the response's result.
    public internal(set) var firstError = ErrorCode.none

    /// - Parameter capacity: the initial size of the buffer in bytes. It grows as needed.
    public init(capacity: Int = 1024) {
        self.capacity = max(capacity, 64)
        self.base = UnsafeMutableRawPointer.allocate(byteCount: self.capacity, alignment: 16)
    }

    deinit { base.deallocate() }

    /// Bytes written, those of inserted pieces included.
    public var byteCount: Int { count + insertedBytes }

    /// Returns the output without a length prefix, and resets the writer.
    ///
    /// - Throws: ``ProtocolError/unwritable`` if a value could not be encoded. The output is then discarded.
    public mutating func take() throws(ProtocolError) -> WireOutput {
        defer { reset() }
        if failed { throw .unwritable }
        let total = byteCount
        if total == 0 { return WireOutput(pieces: [], count: 0) }
        var own = ByteBufferAllocator().buffer(capacity: count)
        own.writeBytes(UnsafeRawBufferPointer(start: base, count: count))
        if insertions.isEmpty { return WireOutput(pieces: [.bytes(own)], count: total) }

        var pieces: [WirePiece] = []
        pieces.reserveCapacity(2 * insertions.count + 1)
        for insertion in insertions {
            // The offsets ascend and do not exceed `count`, so slicing cannot fail.
            let length = insertion.offset - own.readerIndex
            if length > 0, let part = own.readSlice(length: length) { pieces.append(.bytes(part)) }
            pieces.append(insertion.piece)
        }
        if own.readableBytes > 0 { pieces.append(.bytes(own)) }
        return WireOutput(pieces: pieces, count: total)
    }

    /// Starts a frame by reserving space for its length. Must be called before any other write.
    public mutating func beginFrame() {
        firstError = .none
        int32(0)
    }

    /// Ends the frame started with ``beginFrame()``: fills in its length, and returns the output.
    ///
    /// - Throws: ``ProtocolError/unwritable`` if a value could not be encoded, or the frame exceeds 2 GiB.
    public mutating func takeFrame() throws(ProtocolError) -> WireOutput {
        if let length = Int32(exactly: byteCount - 4), length >= 0 {
            base.storeBytes(of: length.bigEndian, as: Int32.self)
        } else {
            failed = true
        }
        return try take()
    }

    /// Discards the output, and clears any failure.
    public mutating func reset() {
        count = 0
        insertions.removeAll(keepingCapacity: true)
        insertedBytes = 0
        failed = false
        if capacity > 1 << 20 {
            // Do not retain the memory of one large response forever.
            base.deallocate()
            capacity = 1024
            base = UnsafeMutableRawPointer.allocate(byteCount: capacity, alignment: 16)
        }
    }

    /// Makes room for `bytes` more and returns the offset where they go; the caller fills them.
    @inlinable
    mutating func reserve(_ bytes: Int) -> Int {
        let start = count
        if capacity - start < bytes { grow(bytes) }
        count = start &+ bytes
        return start
    }

    @usableFromInline
    @inline(never)
    mutating func grow(_ bytes: Int) {
        let wanted = max(count + bytes, 2 * capacity)
        let larger = UnsafeMutableRawPointer.allocate(byteCount: wanted, alignment: 16)
        larger.copyMemory(from: base, byteCount: count)
        base.deallocate()
        base = larger
        capacity = wanted
    }

    mutating func insert(_ piece: WirePiece) {
        let bytes = piece.count
        if bytes == 0 { return }
        insertions.append(Insertion(offset: count, piece: piece))
        insertedBytes += bytes
    }

    /// Marks the output as failed, so that taking it throws ``ProtocolError/unwritable``.
    public mutating func fail() {
        failed = true
    }
}
