import Environment
import RecordLog

/// Lets the replicas of a partition end their segments at the same offsets. Part of the leader's state.
///
/// A replica that got a snapshot starts a segment where the others do not, and would roll at other offsets from then on. Retention would
/// always move the log start offset into one of its segments, which it must then rewrite to erase the deleted records. So the leader logs a
/// roll shortly before its own segment is full.
struct SharedRolls {
    /// The base offset of the last segment for which a roll was proposed.
    private var proposedFor: Int64?

    /// Smaller segments are cheap to rewrite, and would often be full before the roll is committed.
    private static let segmentBytesMin: Int64 = 8 << 20

    /// Whether to propose a roll now. True once for each segment.
    mutating func isDue(for log: PartitionLog) -> Bool {
        let limit = log.configuration.segmentBytes
        guard limit >= Self.segmentBytesMin, let (base, size) = log.lastSegment, size >= limit - limit / 16, base != proposedFor
        else { return false }
        proposedFor = base
        return true
    }
}
