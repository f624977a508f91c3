package import ArchiveFormat
package import Environment
package import RecordLog
package import Replication

/// A partition as tiered storage sees it. The image and the settings are read-only: every change is proposed as a log entry.
package struct ArchiveSource {
    struct WriteKey { fileprivate init() {} }

    private let state: PartitionState
    private let aborts: AbortIndexer

    init(_ state: PartitionState, aborts: AbortIndexer) {
        self.state = state
        self.aborts = aborts
    }

    package var group: RaftGroupID { state.group }
    package var name: String { state.name }
    package var environment: any NodeEnvironment { state.environment }
    package var replica: Replica { state.replica }
    package var log: PartitionLog { state.log }
    // These two are large, so they are borrowed instead of copied.
    package var limits: Limits { _read { yield state.limits } }
    package var settings: PartitionSettings { _read { yield state.settings } }

    // MARK: - Role

    package var isLeading: Bool { state.isLeading }
    package var isRemoved: Bool { state.isRemoved }
    /// nil unless this replica leads.
    package var leaderEpoch: Int32? { state.leadership?.epoch }
    /// The log end when the leadership began; 0 on a follower.
    package var inheritedEnd: Int64 { state.leadership?.inheritedEnd ?? 0 }

    // MARK: - Records and objects

    package var archive: PartitionArchive { state.image.archive }
    package var logStart: Int64 { state.logStart }
    package var archiveEnd: Int64 { state.archiveEnd }
    package var highWatermark: Int64 { state.highWatermark }
    package var lastStableOffset: Int64 { state.lastStableOffset }
    package var isToBeRestored: Bool { state.isToBeRestored }
    package var uploadsRecords: Bool { state.uploadsRecords }

    /// Whether the objects under the partition's prefix are its own. Until a restore has finished, they are the earlier topic's.
    package var mayChangeArchive: Bool {
        switch state.settings.objects {
        case .own: true
        case .adopted: state.image.archive.isRestored
        case .borrowed: false
        }
    }

    /// When this replica first saw a record that is not archived yet; nil if it has not noted it.
    package func waitingSince(_ offset: Int64) -> Instant? { state.unarchived.since(offset) }

    /// When the records below an offset had arrived, in milliseconds since the epoch. Known only for records without timestamps.
    package func arrivalTime(below offset: Int64) -> Int64? { state.image.arrivals.time(below: offset) }

    package func cleaningRules(_ compaction: CompactionSettings, at now: WallTime, _ budget: CompactionBudget) -> CleaningRules {
        CleaningRules(for: state.view, compaction, aborted: state.image.transactions.aborted, at: now, budget)
    }

    // MARK: - Transactions

    package var hasTransactions: Bool { state.image.producers.states.contains { $0.outcomes > 0 || $0.transactionStart != nil } }
    /// The aborted transactions below this offset have moved from the image to index files.
    package var abortsIndexedBelow: Int64 { state.image.transactions.indexedBelow }

    /// See ``AbortIndexer/collect(crossingEndOf:done:)``.
    package func collectAborts(crossingEndOf object: ArchivedSegment, done: @escaping (Result<[AbortedSpan], RecordLogError>) -> Void) {
        aborts.collect(crossingEndOf: object, done: done)
    }

    // MARK: - Proposing

    // `done` is called whatever the outcome, unless the function throws. ``archive`` shows whether the entry took effect.

    package func proposeObject(_ segment: ArchivedSegment, aborted: [AbortedSpan], done: @escaping () -> Void) throws(StorageError) {
        try state.propose(ArchivingCommand.noteArchived(segment, aborted: aborted)) { _ in done() }
    }

    package func proposeReplacement(_ segment: ArchivedSegment, done: @escaping () -> Void) {
        state.proposeQuietly(ArchivingCommand.replaceArchived(segment), done: done)
    }

    package func proposeCleaned(upTo offset: Int64, done: @escaping () -> Void) {
        state.proposeQuietly(ArchivingCommand.noteArchiveCleaned(upTo: offset)) {
            CompactionAgreement(partition: state).proposeCleanedOffset()
            done()
        }
    }

    package func proposeRestore(_ restored: RestoredPartition, done: @escaping () -> Void) throws(StorageError) {
        let needed = restored.snapshot.image.featureLevel
        let level = replica.featureLevel
        guard needed <= level else {
            throw .archiveUnavailable("the archived objects need feature level \(needed), but the cluster is at level \(level)")
        }
        try state.propose(ArchivingCommand.restore(restored.encoded)) { _ in
            // The partition has accepted no records yet, so none are in flight.
            state.leadership?.appends.noteRestored(upTo: log.endOffset, WriteKey())
            state.leadership?.retention.noteRestored(upTo: log.endOffset, WriteKey())
            done()
        }
    }
}
