package import Environment
package import RecordLog

/// The archive, as Storage calls it. The replicas may drop the records that it has, and read them through it. Each core has at most one,
/// and all callbacks run on that core.
///
/// Replay never calls it. The archive's ``FeatureSection`` has the replicated state: see ``FeatureSection/archivedOffsets``.
package protocol LogArchive: AnyObject {
    typealias RecordCompletion = (Result<FoundRecord?, StorageError>) -> Void

    /// Whether it has records of the partition, or will have.
    func isUsed(by partition: PartitionState) -> Bool
    func leadershipBegan(in partition: Partition)
    func settingsChanged(in partition: Partition)
    /// A checkpoint has failed. If it lacks pages of the archive's section, they may be rebuilt.
    func restoreLostPages(of partition: PartitionState)
    /// For ``PartitionReport/archive``.
    func report(of partition: Partition) -> (any Sendable)?

    // MARK: - Reading

    // The first three functions need an offset below the end of the archived records.

    /// Prepares a consumer's read.
    func prepare(_ request: ReadRequest, of partition: PartitionState, done: @escaping (ArchiveRead) -> Void)
    func isDownloading(_ offset: Int64, of partition: PartitionState) -> Bool
    /// Prepares a search of the records from an offset up to `end`, which is at least one batch further.
    func search(from offset: Int64, of partition: PartitionState, done: @escaping (Result<(LogSearch, end: Int64), StorageError>) -> Void)
    /// Gets the error of each failed search, which may show that a downloaded file is damaged.
    func searchFailed(with error: RecordLogError)

    /// The first record with at least this timestamp; nil if none below the local log's start has one.
    func findRecord(atOrAfter timestamp: Int64, of partition: PartitionState, done: @escaping RecordCompletion)
    /// The partition's first record with the largest timestamp, given that of the local log.
    func findNewestRecord(besides local: FoundRecord?, of partition: PartitionState, done: @escaping RecordCompletion)
    /// An estimate of the timestamp of a record, which needs no download.
    func approximateTime(at offset: Int64, of partition: PartitionState) -> Int64?

    // MARK: - Retention

    /// The log start offset that retention requires, if it counts both logs as one; nil if nothing is to be deleted.
    func newLogStart(of partition: PartitionState, by retention: PartitionLog.Retention, at now: WallTime) -> Int64?
    /// Called on the leader in each round of retention, to propose which local records the replicas drop.
    /// - Parameter isPressed: the disk is nearly full.
    func enforceLocalRetention(in partition: PartitionState, _ retention: PartitionLog.Retention, at now: WallTime, isPressed: Bool)
    /// Proposes that all replicas drop the local records that this one has dropped.
    func proposeLocalStart(of partition: PartitionState)
    /// Removes the downloaded files that hold deleted records.
    func eraseDeletedRecords(in engine: EmbeddedEngine)

    // MARK: - Compaction

    /// The local log may be compacted only below this offset.
    func cleanableEnd(of partition: PartitionState) -> Int64
    /// No two archived records below this offset have the same key.
    func cleanedUpTo(in partition: PartitionState) -> Int64
}

/// How a consumer's read of archived records continues.
package enum ArchiveRead {
    /// Blocks.
    package typealias AbortIndexLoader = @Sendable () throws(RecordLogError) -> AbortIndex

    /// `abortIndex` may be called only if ``PartitionState/needsAbortIndex(_:)``.
    case ready(LogSearch, abortIndex: AbortIndexLoader)
    /// See ``ReadOutcome/Availability/downloading``.
    case downloading
    /// The partition has changed meanwhile, so the read must begin again.
    case outdated
    case failed(StorageError)
}
