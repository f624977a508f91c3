import Environment
import Raft

// Groups that have lost their majority. Committed entries never change, so one remaining replica of a partition serves
// reads. Writes are rejected.

extension ReplicationCore {
    /// Called when a node comes up, becomes unreachable, or is known to have exited.
    public func presenceChanged() {
        let before = presence
        presence = nodes.presence(seenBy: voter.node)
        guard presence != before else { return }
        presenceVersion += 1
        var last: (configuration: Configuration, isOrphaned: Bool, wasOrphaned: Bool)?
        for group in groups {
            guard let replica = replicas[group] else { continue }
            let configuration = replica.peek { $0.configuration }
            if last?.configuration != configuration {
                last = (configuration, presence.orphans(configuration), before.orphans(configuration))
            }
            if last?.isOrphaned == true {
                // Fail writes at once instead of after an election timeout.
                if replica.raft.role == .leader { replica.raft.abdicate() } else { replica.raft.forgetLeader() }
                markDirty(replica)
            } else if last?.wasOrphaned == true, replica.raft.leader == nil {
                // Enough voters are back: elect a leader without waiting for an election timeout.
                elect(replica)
            }
        }
    }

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
    fileprivate func orphans(_ configuration: Configuration) -> Bool {
        isOrphaned(configuration.voters.lazy.map(\.node)) || configuration.isJoint && isOrphaned(configuration.outgoing.lazy.map(\.node))
    }
}
