public import NIOCore

/// The result of a fetch from one partition.
public struct FetchedRecords: Sendable {
    /// Record batches, of which the last may be truncated. Empty if there are no records at or after the offset.
    public var bytes: ByteBuffer
    public var highWatermark: Int64
    /// -1 if the node is too old to report it.
    public var logStartOffset: Int64
}
