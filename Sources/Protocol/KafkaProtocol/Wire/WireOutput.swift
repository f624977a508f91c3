public import NIOCore

/// What a ``WireWriter`` has written: pieces to be sent one after another.
public struct WireOutput: Sendable {
    /// In order of sending; none is empty.
    public let pieces: [WirePiece]
    /// The total size in bytes.
    public let count: Int

    init(pieces: [WirePiece], count: Int) {
        self.pieces = pieces
        self.count = count
    }

    /// The size of the pieces that are in memory, excluding file regions.
    public var bytesInMemory: Int {
        pieces.reduce(0) { sum, piece in if case .bytes(let bytes) = piece { sum + bytes.readableBytes } else { sum } }
    }

    /// All bytes as one buffer, copied unless there is only one piece; nil if any piece is a file region.
    public func joined() -> ByteBuffer? {
        if pieces.count == 1, case .bytes(let only) = pieces[0] { return only }
        var all = ByteBufferAllocator().buffer(capacity: count)
        for piece in pieces {
            guard case .bytes(let bytes) = piece else { return nil }
            all.writeImmutableBuffer(bytes)
        }
        return all
    }
}
