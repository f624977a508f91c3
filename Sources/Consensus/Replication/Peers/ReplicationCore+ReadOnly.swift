import Environment
import Raft

// Groups that have lost their majority. Committed entries never change, so one remaining replica of a partition serves
// reads. Writes are rejected.

extension ReplicationCore {
    /// Decides whether this node serves a group read-only because it cannot have a leader.
    /// - Returns: the newest term that had a leader, or nil if this node does not serve the group.
    func readOnlyTerm(of replica: Replica) -> Term? {
        guard replica.group.isPartition, presence.orphans(replica.peek { $0.configuration }), replica.raft.configuration.isVoter(voter),
            !replica.isBusyWithSnapshot,
            replica.raft.configuration.voters.lazy.map(\.node).filter(presence.isHere).min() == voter.node
        else { return nil }
        // Every entry was appended by a leader of its term, so that term had a leader.
        return max(replica.raft.last.term, leaders.lastTerm(of: replica.group) ?? .zero)
    }
}

extension Presence {
    /// Whether the group cannot have a leader, not even one that is unreachable from this node.
    func orphans(_ configuration: Configuration) -> Bool {
        isOrphaned(configuration.voters.lazy.map(\.node)) || configuration.isJoint && isOrphaned(configuration.outgoing.lazy.map(\.node))
    }
}
