public import Environment
public import RecordLog

/// What of a topic's settings a partition acts on by itself.
public struct PartitionSettings: Hashable, Sendable {
    /// nil keeps for ever.
    public var retentionMilliseconds: Int64?
    /// nil keeps everything.
    public var retentionBytes: Int64?
    public var segmentBytes: Int64
    public var segmentMilliseconds: Int64
    public var indexIntervalBytes: Int
    /// nil: the topic is not compacted.
    public var compaction: CompactionSettings?
    /// nil: nothing of it goes to the archive.
    public var archive: ArchiveSettings?
    /// The other system's topic that it is published to; its partition's number stands in `place`.
    public var published: PublishedPartition?
    /// Which partition it is, and where its records stand in the archive, if any do.
    public var place: ArchivePlace

    /// How long a segment takes records. One that took them for longer than they may stay dirty would keep them so.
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
