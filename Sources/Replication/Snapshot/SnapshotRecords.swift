public import Environment
public import NIOCore

/// The result of a state machine's lookup of snapshot records for a lagging replica.
public enum SnapshotRecords: Sendable {
    /// Records from memory. Empty if compaction has removed all records in the range.
    case bytes(ByteBuffer)
    /// Reads the records from disk, and must run on a worker thread. An empty result means the same as for `bytes`.
    case read(@Sendable () throws(DiskError) -> ByteBuffer)
    /// The records were deleted. A newer head reflects that.
    case gone
    /// This replica does not have them yet.
    case behind
}
