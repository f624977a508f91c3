public import Environment

/// What a core tells of a partition that has a replica on it, for metrics.
public struct PartitionReport: Sendable {
    public var group: RaftGroupID
    public var logStart: Int64
    /// The end of what is committed, as far as this replica has heard: exact where it leads.
    public var logEnd: Int64
    public var bytes: Int64
    public var segments: Int
    /// Whether this replica leads and serves.
    public var isLeading: Bool
    /// nil: the topic is not compacted.
    public var compaction: CompactionReport?
    /// nil: nothing of it is archived, or to be.
    public var archive: ArchiveReport?
    /// Records that are not known to be stored in the topic that this one is published to; nil: it is published nowhere.
    public var unpublished: Int64?
}

extension EmbeddedEngine {
    /// All partitions, in no order.
    public var report: [PartitionReport] { partitions.values.map(PartitionReport.init) }

    /// One, if it has a replica here.
    public func report(_ group: RaftGroupID) -> PartitionReport? { partitions[group].map(PartitionReport.init) }
}

extension PartitionReport {
    fileprivate init(_ partition: Partition) {
        self.init(
            group: partition.group, logStart: partition.logStart, logEnd: partition.highWatermark, bytes: partition.state.log.byteCount,
            segments: partition.state.log.segmentCount, isLeading: partition.isLeading, compaction: partition.compactionReport,
            archive: partition.archiveReport, unpublished: partition.publishing.unpublishedCount)
    }
}
