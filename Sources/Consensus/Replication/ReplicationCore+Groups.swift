public import Environment
import Raft

extension ReplicationCore {
    /// Nil if the group does not run on this core.
    public func replica(_ group: RaftGroupID) -> Replica? { replicas[group] }

    /// All groups on this core, sorted.
    public var groups: [RaftGroupID] {
        let sorted = sortedGroups ?? replicas.keys.sorted()
        sortedGroups = sorted
        return sorted
    }

    /// The partitions that this node leads and that are not asleep.
    public var activeLeaderships: [RaftGroupID] {
        ticker.ledPartitions.compactMap { if case .leader = $0.announcedRole { $0.group } else { nil } }
    }

    /// The index through which applied entries are dropped from memory.
    ///
    /// Entries that all members have are dropped, so a sleeping group keeps none. A leader keeps the entries that online members lack
    /// (README, "Snapshots"), and only a short tail for offline members. A follower keeps the same short tail, because it may lead next.
    func compactionPoint(of replica: Replica) -> LogIndex {
        let applied = replica.raft.applied
        let count = limits.raft.appliedEntriesKept
        guard replica.raft.look().needsTicks else { return applied }
        let little = replica.raft.cut(keepingApplied: count, bytesMax: limits.raft.appliedBytesKept)
        guard let matched = replica.raft.matched({ presence.isHere($0) }) else { return little }
        // A snapshot takes several round trips, and the entries that were written meanwhile must still be here.
        let limit = replica.group.isPartition ? 16 * count * (1 + ticker.slackMax) : .max
        let lacked = max(matched.byThoseHere, replica.raft.cut(keepingApplied: limit, bytesMax: .max))
        return min(applied, max(matched.byAll, min(little, lacked)))
    }
}
