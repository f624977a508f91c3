public import Environment
import Raft

/// The nodes whose disks are much slower than those of the others, and what follows from that for a Raft group.
public struct SlowDisks: Equatable, Sendable {
    /// They rank as ``LeaderRank/slowDisk``. This node may be among them.
    public var slow: Set<NodeID> = []
    /// The slow nodes whose journal write is hanging now. Entries that are sent to them could only fill their memory.
    public var stalled: Set<NodeID> = []

    public init() {}

    /// Whether a member on a slow node discards a message instead of queueing a write for it. The leader sends it again later.
    ///
    /// New metadata is always accepted: clients keep asking this node for it.
    func discards(_ kind: RaftMessage.Kind, for replica: Replica, hasMemory: @autoclosure () -> Bool) -> Bool {
        guard slow.contains(replica.node) else { return false }
        let isStalled = stalled.contains(replica.node)
        switch kind {
        case .snapshotOffer: return isStalled
        // Its vote could not follow. A candidate that cannot win would raise the term again and again, and restart the others' election
        // timers.
        case .preVote: return isStalled && replica.raft.role != .leader
        case .append(let append) where replica.group == .metadata:
            let end = append.entries.last.map(\.position) ?? append.previous
            return isStalled && end == replica.raft.last && append.commit <= replica.raft.commit
        case .append(let append): return isStalled || (!append.entries.isEmpty && replica.raft.hasPendingWrites && !hasMemory())
        default: return false
        }
    }
}

extension Configuration {
    /// Whether the voters that satisfy a condition can elect a leader and commit.
    func hasMajority(where counts: (VoterID) -> Bool) -> Bool {
        voters.count(where: counts) > voters.count / 2 && (!isJoint || outgoing.count(where: counts) > outgoing.count / 2)
    }
}
