import Environment
import Raft

/// What lives of one group, and where.
struct GroupPlaces: Sendable {
    let group: RaftGroupID
    /// Records of entries by index; their segments never fall, since later indexes are written later and a group's log is re-appended whole.
    var entries: [JournalRecordPlace] = []
    var hardState: (state: HardState, segment: UInt64)?
    /// The newest release or restart.
    var released: (position: LogPosition, segment: UInt64)?
    /// The log as it will be when everything admitted is noted; see ``JournalIndex/admit(_:)``.
    var admitted = (released: LogIndex.zero, last: LogIndex.zero)
    /// The segment that listed this group last, so that it does so once.
    var listedBy: UInt64 = 0

    init(group: RaftGroupID) { self.group = group }

    /// Bytes of the records that `entries` names.
    var entryBytes: Int64 { entries.reduce(0) { $0 + Int64($1.length) } }

    /// Entries that live: they are consecutive. Wrapping, since a scan meets damaged records before anything has checked that.
    var entryCount: Int {
        guard let first = entries.first, let last = entries.last else { return 0 }
        return Int(truncatingIfNeeded: last.last.rawValue &- first.first.rawValue &+ 1)
    }

    var releasedIndex: LogIndex { released?.position.index ?? .zero }

    /// The last index that is there or was released.
    var lastIndex: LogIndex { max(entries.last?.last ?? .zero, releasedIndex) }
}
