public import Environment
import Raft

extension ReplicationCore {
    /// A group that is driven here.
    public func replica(_ group: RaftGroupID) -> Replica? { replicas[group] }

    /// All that are driven here, in order.
    public var groups: [RaftGroupID] { replicas.keys.sorted() }

    /// How much of the applied log is dropped from memory.
    ///
    /// What every member has nobody asks for: a sleeping group, whose members are all complete, keeps nothing. A leader keeps what members lack that are
    /// heard from; for those that are away it keeps little, and so does a follower, which may lead next.
    func compactionPoint(of replica: Replica) -> LogIndex {
        let applied = replica.raft.applied
        guard replica.raft.look().needsTicks else { return applied }
        let count = limits.raft.appliedEntriesKept
        let little = replica.raft.cut(keepingApplied: count, bytesMax: limits.raft.appliedBytesKept)
        guard let matched = replica.raft.matched({ presence.isHere($0) }) else { return little }
        let lacked = max(matched.byThoseHere, replica.raft.cut(keepingApplied: 16 * count, bytesMax: .max))
        return min(applied, max(matched.byAll, min(little, lacked)))
    }
}
