/// The steps of taking a recovery point, in their order.
package enum RecoveryStep: Hashable, Sendable {
    /// Transaction shards postpone commits.
    case holdCommits
    /// Group shards keep a copy of their committed offsets.
    case captureOffsets
    /// Partitions report their ends.
    case captureEnds
    /// Transaction shards resume commits. It fails for a shard that may have committed a transaction since the hold began.
    case releaseCommits
    /// Leaders prove that they still lead in the term that they reported. What they reported was therefore up to date.
    case confirmLeadership
    /// Partitions upload their records up to the marks. Those that can upload report how far their manifests reach.
    case upload
    /// Partitions learn that the point is in the archive.
    case notePublished
}
