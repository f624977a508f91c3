public import Environment
public import RecordLog

/// The topic settings that a partition applies itself.
public struct PartitionSettings: Hashable, Sendable {
    /// nil for no time limit.
    public var retentionMilliseconds: Int64?
    /// nil for no size limit.
    public var retentionBytes: Int64?
    public var segmentBytes: Int64
    public var segmentMilliseconds: Int64
    public var indexIntervalBytes: Int
    /// nil: the topic is not compacted.
    public var compaction: CompactionSettings?
    /// nil if the topic does not use tiered storage.
    public var archive: ArchiveSettings?
    /// The topic in another system that this partition is published to. The partition number is in `place`.
    public var published: PublishedPartition?
    /// The partition's topic and number, which also locate its objects in the archive.
    public var place: ArchivePlace

    /// How long a segment stays active. `max.compaction.lag.ms` caps it, because the active segment is never compacted.
    public var segmentTime: Duration { .milliseconds(min(segmentMilliseconds, compaction?.lagMax ?? .max)) }

    public init(
        retentionMilliseconds: Int64?, retentionBytes: Int64?, segmentBytes: Int64, segmentMilliseconds: Int64,
        indexIntervalBytes: Int = 4096, compaction: CompactionSettings? = nil, archive: ArchiveSettings? = nil,
        published: PublishedPartition? = nil,
        place: ArchivePlace = ArchivePlace(topic: "", topicID: "", partition: 0)
    ) {
        self.retentionMilliseconds = retentionMilliseconds
        self.retentionBytes = retentionBytes
        self.segmentBytes = segmentBytes
        self.segmentMilliseconds = segmentMilliseconds
        self.indexIntervalBytes = indexIntervalBytes
        self.compaction = compaction
        self.archive = archive
        self.published = published
        self.place = place
    }
}
