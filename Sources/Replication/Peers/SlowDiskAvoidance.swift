public import Environment
import Raft

/// Keeps the leaderships of one core away from nodes with slow disks.
///
/// A transfer needs no write on the old leader: the target and one more healthy voter elect the new one.
public struct SlowDiskAvoidance {
    private let core: ReplicationCore

    public init(_ core: ReplicationCore) { self.core = core }

    /// Acts on a new view of the disks. The host repeats the call while this node is slow, which retries the transfers that failed.
    /// - Parameter number: counts the calls.
    public func adopt(_ disks: SlowDisks, number: Int) {
        guard core.mutant != .slowDiskKeepsLeadership else { return }
        let (before, own) = (core.slowDisks, core.voter.node)
        core.slowDisks = disks
        let hasNewSlowNode = !disks.slow.isSubset(of: before.slow)
        guard hasNewSlowNode || disks.slow.contains(own) || before.slow.contains(own) else { return }
        // A repeated call only retries transfers. The other partitions adapt whenever they have work.
        let skipsFollowers = disks.slow == before.slow && core.replicas.count > RaftLimits().groupsPerTurn
        let shares = skipsFollowers ? core.replicas.count / RaftLimits().groupsPerTurn : 1
        // Of many partitions, each call retries only a share.
        for (place, group) in core.groups.enumerated() where !group.isPartition || place % shares == number % shares {
            guard let replica = core.replica(group) else { continue }
            if skipsFollowers, group.isPartition, replica.raft.look().role != .leader { continue }
            adapt(replica)
            if replica.raft.role == .leader {
                if replica.raft.defersToOthers, !replica.raft.isTransferring { handOver(replica) }
            } else if hasNewSlowNode {
                replaceLeader(of: replica)
            }
            if group == .metadata { core.markDirty(replica) }
        }
    }

    /// The node that should campaign first in a new Raft group: the preferred leader, unless its disk is slow.
    public func firstCandidate(among replicas: [NodeID]) -> NodeID? {
        guard let preferred = replicas.first, core.slowDisks.slow.contains(preferred) else { return replicas.first }
        return replicas.first { !core.slowDisks.slow.contains($0) && core.presence.isHere($0) } ?? preferred
    }

    /// Sets how a member on this node behaves, from the present state of the disks and the group.
    func adapt(_ replica: Replica) {
        let isSlow = core.slowDisks.slow.contains(replica.node)
        replica.raft.defersToOthers = isSlow && core.slowDisks.shuns(replica.node, in: replica.raft.configuration, core.presence)
        // A controller matches entries to waiting requests by index alone, so it must learn that it is deposed before it applies more.
        let isFollower = if case .follower = replica.announcedRole { true } else { false }
        replica.raft.appliesBeforeSync = isSlow && replica.group == .metadata && isFollower
    }

    private func handOver(_ replica: Replica) {
        // A node that is online need not be the voter: it may have a new data directory. Only a member that responds can vote.
        let healthy = replica.raft.replicas.filter {
            $0.state != .probe && core.presence.isHere($0.id.node) && !core.slowDisks.slow.contains($0.id.node)
        }
        let configuration = replica.raft.configuration
        guard configuration.hasMajority(where: { voter in healthy.contains { $0.id == voter } }) else { return }
        core.transfer(replica, toBestOf: healthy.filter { configuration.voters.contains($0.id) && core.isClose($0, in: replica) })
    }

    private func hasVotedForHealthyPeer(_ replica: Replica) -> Bool {
        guard let candidate = replica.raft.hardState.vote?.node else { return false }
        return candidate != replica.node && core.presence.isHere(candidate) && !core.slowDisks.slow.contains(candidate)
    }

    private func replaceLeader(of replica: Replica) {
        let configuration = replica.raft.configuration
        guard let leader = replica.raft.leader else {
            // The transfer from the slow node can overtake its report. A campaign now would depose the member that this one has just voted
            // for.
            if hasVotedForHealthyPeer(replica), core.mutant != .slowDiskDelaysElection { return }
            // The slow node may be a candidate whose vote never reaches its disk.
            if configuration.voters.contains(where: { core.slowDisks.slow.contains($0.node) }) { core.elect(replica) }
            return
        }
        guard core.slowDisks.shuns(leader.node, in: configuration, core.presence) else { return }
        // The leader's core may be blocked in a write to a segment. An awake follower then times out and campaigns.
        replica.raft.wake()
        core.markDirty(replica)
    }
}
