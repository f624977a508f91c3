package import Environment

/// The metrics of one partition replica.
package struct PartitionReport: Sendable {
    package var group: RaftGroupID
    package var logStart: Int64
    /// The high watermark as this replica knows it. It is exact on the leader.
    package var logEnd: Int64
    package var bytes: Int64
    package var segments: Int
    /// Whether this replica leads and serves.
    package var isLeading: Bool
    /// nil: the topic is not compacted.
    package var compaction: CompactionReport?
    /// The archive's figures, for its metrics; nil if the partition does not use it.
    package var archive: (any Sendable)?
}

extension EmbeddedEngine {
    /// nil if the partition has no replica on this core.
    package func report(_ group: RaftGroupID) -> PartitionReport? { partitions[group].map(PartitionReport.init) }
}

extension PartitionReport {
    fileprivate init(_ partition: Partition) {
        self.init(
            group: partition.group, logStart: partition.logStart, logEnd: partition.highWatermark, bytes: partition.state.log.byteCount,
            segments: partition.state.log.segmentCount, isLeading: partition.isLeading, compaction: partition.compactionReport,
            archive: partition.state.logArchive?.report(of: partition))
    }
}
