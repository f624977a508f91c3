import ArchiveFormat
import Environment
import RecordLog
import Replication
import Storage

/// A partition as its archiver sees it. The image and the settings are read-only: every change is proposed as a log entry.
struct ArchiveSource {
    private let state: PartitionState
    private let aborts: AbortIndexer

    init(_ state: PartitionState, aborts: AbortIndexer) {
        self.state = state
        self.aborts = aborts
    }

    var group: RaftGroupID { state.group }
    var name: String { state.name }
    var environment: any NodeEnvironment { state.environment }
    var replica: Replica { state.replica }
    var log: PartitionLog { state.log }
    var local: LocalLog { LocalLog(state) }
    // These two are large, so they are borrowed instead of copied.
    var limits: Limits { _read { yield state.limits } }
    var settings: PartitionSettings { _read { yield state.settings } }

    // MARK: - Role

    var isLeading: Bool { state.isLeading }
    var isRemoved: Bool { state.isRemoved }
    /// nil unless this replica leads.
    var leaderEpoch: Int32? { state.leaderEpoch }

    // MARK: - Records and objects

    var archive: PartitionArchive { state.archive }
    var logStart: Int64 { state.logStart }
    var archiveEnd: Int64 { state.archiveEnd }
    var highWatermark: Int64 { state.highWatermark }
    var lastStableOffset: Int64 { state.lastStableOffset }
    var isToBeRestored: Bool { state.isToBeRestored }
    var uploadsRecords: Bool { state.uploadsRecords }

    /// Whether the objects under the partition's prefix are its own. Until a restore has finished, they are the earlier topic's.
    var mayChangeArchive: Bool {
        switch state.settings.archiveTarget?.objects ?? .own {
        case .own: true
        case .adopted: state.archive.isRestored
        case .borrowed: false
        }
    }

    /// See ``PartitionState/lookUp(_:)``.
    @discardableResult
    func lookUp<Found>(_ find: (PartitionArchive) throws -> Found) -> Found? { state.lookUp(find) }

    /// Whether the partition has logged an object; nil if that is unknown for now.
    func has(_ segment: ArchivedSegment) -> Bool? { lookUp { try $0.has(segment) } }

    /// When this replica first saw a record that is not archived yet; nil if it has not noted it.
    func waitingSince(_ offset: Int64) -> Instant? { state.unarchived?.times.since(offset) }

    /// See ``AbortIndexer/collect(crossingEndOf:done:)``.
    func collectAborts(crossingEndOf object: ArchivedSegment, done: @escaping (Result<[AbortedSpan], RecordLogError>) -> Void) {
        aborts.collect(crossingEndOf: object.baseOffset..<object.endOffset, done: done)
    }

    // MARK: - Proposing

    // `done` is called whatever the outcome, unless the function throws. ``archive`` shows whether the entry took effect.

    func proposeObject(_ segment: ArchivedSegment, aborted: [AbortedSpan], done: @escaping () -> Void) throws(StorageError) {
        try state.propose(ArchivingCommand.noteArchived(segment, aborted: aborted)) { _ in done() }
    }

    func proposeReplacement(_ segment: ArchivedSegment, done: @escaping () -> Void) {
        state.proposeQuietly(ArchivingCommand.replaceArchived(segment), done: done)
    }

    func proposeCleaned(upTo offset: Int64, done: @escaping () -> Void) {
        state.proposeQuietly(ArchivingCommand.noteArchiveCleaned(upTo: offset)) {
            local.proposeCleanedOffset()
            done()
        }
    }

    func proposeRestore(_ restored: RestoredPartition, done: @escaping () -> Void) throws(StorageError) {
        let needed = restored.snapshot.image.featureLevel
        let level = replica.featureLevel
        guard needed <= level else {
            throw .archiveUnavailable("the archived objects need feature level \(needed), but the cluster is at level \(level)")
        }
        try state.propose(ArchivingCommand.restore(restored.encoded)) { _ in
            local.noteRestored()
            done()
        }
    }
}
