public struct JournalLimits: Sendable {
    /// Bytes of one journal segment file. A full segment is closed and the next one starts. A larger flush gets its own segment.
    /// Setting: tuning.
    public var segmentBytes: Int64 = 64 << 20
    /// Total bytes of all journal segments. At the limit the live entries of the oldest segment are re-appended, so that it can be
    /// recycled. Setting: operational.
    public var totalBytesMax: Int64 = 1 << 30
    /// Bytes of entries not yet covered by a checkpoint, which bounds the restart time. At the limit the oldest Raft groups are
    /// checkpointed. Setting: tuning.
    public var uncheckpointedBytesMax: Int64 = 128 << 20
    /// Entries not yet covered by a checkpoint. At the limit the Raft groups with the most are checkpointed. Small entries, such as offset
    /// commits, each add about 1 µs to a restart regardless of their size. Each Raft group after the first 10,000 raises the limit by 10.
    /// Setting: tuning.
    public var uncheckpointedEntriesMax = 300_000
    /// Bytes written per sync. The rest waits for the next sync; control entries go first. Setting: tuning.
    public var syncBytesMax = 16 << 20
    /// Bytes that one partition must have in a sync to bypass the journal. They are then written once, but their file needs a sync of its
    /// own. Raise it for disks with few operations per second. Setting: operational.
    public var bypassBytesMin = 64 << 10
    /// Bytes of one Raft group's live entries that may be re-appended to free an old segment. A group with more waits for its checkpoint.
    /// Setting: tuning.
    public var reappendBytesMax = 1 << 20
    /// Free disk space below which records and commits are rejected. Small changes (membership, new topics) continue down to a quarter of
    /// it. Votes, deletions and writes that were already accepted continue down to a sixteenth, and then use the journal's preallocated
    /// space. Setting: operational.
    public var freeBytesReserve: Int64 = 64 << 20
    /// Bytes that a new segment file preallocates with zeros ahead of the writes, so that most syncs do not change its size. A recycled
    /// file already has its full size. Setting: tuning.
    public var growthBytes = 1 << 20
    /// Recycled segment files kept for reuse. Further ones are deleted. Setting: tuning.
    public var spareSegmentsMax = 4

    public init() {}
}
