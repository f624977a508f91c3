import Environment
import RecordLog
import Replication

/// A partition as the parts see it that index, check, compact or repair this replica's files. They cannot change the image, the settings
/// or the role, and have no access to the leader's state.
struct PartitionView: Equatable {
    fileprivate let state: PartitionState

    /// A partition that was removed and opened again is another replica.
    static func == (left: Self, right: Self) -> Bool { left.state === right.state }

    var group: RaftGroupID { state.group }
    var name: String { state.name }
    var directory: String { state.directory }
    var environment: any NodeEnvironment { state.environment }
    var replica: Replica { state.replica }
    var log: PartitionLog { state.log }
    var tableFile: TableFile? { state.tableFile }
    var logArchive: (any LogArchive)? { state.logArchive }
    // These three are large, so they are borrowed instead of copied.
    var limits: Limits { _read { yield state.limits } }
    var settings: PartitionSettings { _read { yield state.settings } }
    var image: PartitionImage { _read { yield state.image } }

    var logStart: Int64 { state.logStart }
    var highWatermark: Int64 { state.highWatermark }
    var lastStableOffset: Int64 { state.lastStableOffset }
    var cleanedUpTo: Int64 { state.cleanedUpTo }
    var archivedOffsets: Range<Int64>? { state.archivedOffsets }
    var archiveCleanedUpTo: Int64 { logArchive?.cleanedUpTo(in: state) ?? 0 }
    var cleanableEnd: Int64 { min(lastStableOffset, logArchive?.cleanableEnd(of: state) ?? .max) }

    var leader: NodeID? { state.leader }
    var isLeading: Bool { state.isLeading }
    var isRemoved: Bool { state.isRemoved }
    var isToBeRestored: Bool { state.isToBeRestored }

    func runSearch<Found: Sendable>(
        _ search: LogSearch, _ look: @escaping @Sendable (inout LogSearch) throws(RecordLogError) -> Found,
        done: @escaping (Result<Found, RecordLogError>) -> Void
    ) {
        state.runSearch(search, look, done: done)
    }

    func detachedSearch(from offset: Int64) -> (search: LogSearch, finished: FinishedSearch) { state.detachedSearch(from: offset) }

    /// See ``LogArchive/search(from:of:done:)``.
    func search(_ logArchive: any LogArchive, from offset: Int64, done: @escaping (Result<(LogSearch, end: Int64), StorageError>) -> Void) {
        logArchive.search(from: offset, of: state, done: done)
    }
}

extension PartitionState {
    var view: PartitionView { PartitionView(state: self) }
}
