import Environment
import Journal
import Synchronization

/// The Raft groups that were recovered from the journal at startup, and have not been opened yet. Any thread.
final class RecoveredGroups: Sendable {
    private let groups: Mutex<[RaftGroupID: RecoveredGroup]>

    init(_ groups: [RaftGroupID: RecoveredGroup]) { self.groups = Mutex(groups) }

    /// Sorted.
    var ids: [RaftGroupID] { groups.withLock { $0.keys.sorted() } }

    func contains(_ group: RaftGroupID) -> Bool { groups.withLock { $0[group] != nil } }

    func peek(_ group: RaftGroupID) -> RecoveredGroup? { groups.withLock { $0[group] } }

    /// Removes and returns a group's state, which is empty if the journal had none.
    func take(_ group: RaftGroupID) -> RecoveredGroup { groups.withLock { $0.removeValue(forKey: group) } ?? RecoveredGroup() }

    /// Puts back the result of ``take(_:)``, for a group that cannot be opened yet.
    func putBack(_ group: RaftGroupID, _ journaled: RecoveredGroup) { groups.withLock { $0[group] = journaled } }
}
