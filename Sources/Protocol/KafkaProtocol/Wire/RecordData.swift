public import NIOCore

/// A range of a file, to be sent without copying it into memory (`sendfile`). The host that created it downcasts it to its own type.
public protocol FileRegion: Sendable {
    /// Bytes in the region.
    var count: Int { get }
}

/// One part of an encoded response: bytes in memory, or a file region.
public enum WirePiece: Sendable {
    case bytes(ByteBuffer)
    case file(any FileRegion)

    /// Bytes in the piece.
    public var count: Int {
        switch self {
        case .bytes(let bytes): bytes.readableBytes
        case .file(let region): region.count
        }
    }
}

/// The value of a `records` field: record batches, which pass through untouched.
public enum RecordData: Sendable {
    /// A single buffer. Decoding always produces this case.
    case bytes(ByteBuffer)
    /// A sequence of buffers and file regions.
    case pieces([WirePiece])

    public init(_ bytes: ByteBuffer) { self = .bytes(bytes) }

    /// No batches at all.
    public static let empty = RecordData.bytes(ByteBuffer())

    /// The total size in bytes.
    public var count: Int {
        switch self {
        case .bytes(let bytes): bytes.readableBytes
        case .pieces(let pieces): pieces.reduce(0) { $0 + $1.count }
        }
    }

    /// The data as a buffer; nil unless it is a single piece in memory.
    public var buffer: ByteBuffer? {
        switch self {
        case .bytes(let bytes): return bytes
        case .pieces(let pieces):
            guard pieces.count == 1, case .bytes(let bytes) = pieces[0] else { return nil }
            return bytes
        }
    }
}
