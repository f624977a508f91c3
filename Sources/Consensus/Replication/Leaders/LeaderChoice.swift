public import Environment
import Raft

// Which replica should lead.
//
// Raft elects any voter whose log is up to date. That may be one on a node with a slow disk, a broken link or a drain in progress, and all
// leaders may gather on one node. One rule decides instead: the in-sync voter with the best `LeaderRank` leads, and among equals the
// preferred leader. `LeaderRanking` holds the ranks, and `LeaderChoice` applies them in two ways:
//
// - In an election, the voters campaign in the order of their ranks. A *sick* node, whose disk is slow or cannot be written, stays out as
//   long as the healthy voters are a majority.
// - A leader transfers its leadership to a voter with a better rank. It does so at once for a sick disk or a broken link. For most other
//   reasons it waits for *steering*, the periodic pass that moves each group towards the placement in the metadata.
//
// Invariants:
// - Ranks only choose who campaigns and where a leadership goes. Raft's own rules decide every vote, so a wrong or stale rank cannot lose
//   an entry.
// - Every leadership transfer begins in `transfer`. It needs no disk write on the old leader.

/// How fit a replica is to lead. The best comes first, and a replica has the worst rank that applies to it.
public enum LeaderRank: Comparable, Sendable {
    case suited
    /// Its machine's clock is wrong. The node works with the cluster's time, so every other defect is worse.
    case wrongClock
    /// Its node is drained or leaving. That is a preference, whereas each later rank is a fault that clients notice.
    case inactive
    /// Its node has no link to another running node, so it can neither replicate to that node nor serve its calls.
    case brokenLink
    /// Clients of one of the cluster's listeners cannot reach its node, or the node has failed the address check.
    case lacksListener
    /// Some of its records are damaged, and another replica has them.
    case damaged
    /// Its disk is much slower than those of the other nodes.
    case slowDisk
    /// Its node has run out of disk space, inodes or file descriptors.
    case cannotWrite
    /// Its node rejects all clients, because its security settings are weaker than the cluster's.
    case servesNoClient
}

/// The ranks of all nodes, as one core knows them. ``LeaderChoice`` acts on them.
struct LeaderRanking {
    /// The ranks that follow from the metadata. A suited node has no entry.
    var configured: [NodeID: LeaderRank] = [:]
    /// The nodes whose disks are slow or cannot be written.
    var sick: [NodeID: LeaderRank] = [:]
    /// See ``BrokenLinks/unfit``.
    var withBrokenLink: Set<NodeID> = []
    /// The nodes that have failed the check of their clocks or addresses, by the resulting rank.
    var observed: [LeaderRank: Set<NodeID>] = [:]

    func rank(of node: NodeID) -> LeaderRank { max(rankWithoutDisk(of: node), sick[node] ?? .suited) }

    func rankWithoutDisk(of node: NodeID) -> LeaderRank {
        let worst = observed.lazy.filter { $0.value.contains(node) }.map(\.key).max()
        return max(configured[node] ?? .suited, worst ?? .suited, withBrokenLink.contains(node) ? .brokenLink : .suited)
    }

    /// Whether a sick node should stay out of a group's elections. It should not if the healthy voters are no majority: no other leader
    /// could commit sooner, and an election would also stop the reads.
    func excludes(_ node: NodeID, in configuration: Configuration, _ presence: Presence) -> Bool {
        guard sick[node] != nil else { return false }
        func isHealthy(_ voter: VoterID) -> Bool { presence.isHere(voter.node) && sick[voter.node] == nil }
        return configuration.hasMajority(where: isHealthy)
            && configuration.voters.contains { isHealthy($0) && rank(of: $0.node) < rank(of: node) }
    }

    /// A voter's place in the order of campaigns: by rank, and within a rank rotated by the group id, which spreads the leaderships.
    /// - Returns: nil if it is not a voter, or if its node is not online.
    func place(of voter: VoterID, in group: RaftGroupID, _ configuration: Configuration, _ presence: Presence) -> Int? {
        let online = configuration.voters.filter { presence.isHere($0.node) }
        let own = rank(of: voter.node)
        let equals = online.filter { rank(of: $0.node) == own }
        guard let index = equals.firstIndex(of: voter) else { return nil }
        let rotated = (index + equals.count - Int(group.rawValue % UInt64(equals.count))) % equals.count
        return online.count { rank(of: $0.node) < own } + rotated
    }
}

/// Applies the ``LeaderRanking`` to the Raft groups of one core.
public struct LeaderChoice {
    private let core: ReplicationCore

    public init(_ core: ReplicationCore) { self.core = core }

    // MARK: - Inputs

    /// Sets the ranks that follow from the metadata. Steering acts on them gradually.
    public func adopt(configured ranks: [NodeID: LeaderRank]) { core.ranking.configured = ranks.filter { $0.value != .suited } }

    /// Sets the nodes in which a check has found the defect of this rank. Steering acts on them gradually.
    public func adopt(_ rank: LeaderRank, for nodes: Set<NodeID>) { core.ranking.observed[rank] = nodes.isEmpty ? nil : nodes }

    /// Acts at once on a new view of the disks. The host repeats the call while this node is sick, which retries the failed transfers.
    /// - Parameter number: counts the calls, and so selects the share of the partitions that this call retries.
    public func adopt(_ disks: SlowDisks, unwritable: Set<NodeID>, number: Int) {
        let before = core.ranking.sick
        let own = core.voter.node
        var sick: [NodeID: LeaderRank] = [:]
        for node in disks.slow { sick[node] = .slowDisk }
        for node in unwritable { sick[node] = .cannotWrite }
        core.slowDisks = disks
        core.ranking.sick = sick
        let hasNewSickNode = sick.keys.contains { before[$0] == nil }
        guard hasNewSickNode || sick[own] != nil || before[own] != nil else { return }
        // A repeated call only retries transfers. The other partitions adapt whenever they have work.
        let skipsFollowers = sick == before && core.replicas.count > RaftLimits().groupsPerTurn
        let shares = skipsFollowers ? core.replicas.count / RaftLimits().groupsPerTurn : 1
        // Of many partitions, each call retries only a share.
        for (place, group) in core.groups.enumerated() where !group.isPartition || place % shares == number % shares {
            guard let replica = core.replica(group) else { continue }
            if skipsFollowers, group.isPartition, replica.raft.look().role != .leader { continue }
            adapt(replica)
            if replica.raft.role == .leader {
                if replica.raft.defersToOthers, !replica.raft.isTransferring { leaveSickNode(replica) }
            } else if hasNewSickNode {
                replaceLeader(of: replica)
            }
            if group == .metadata { core.markDirty(replica) }
        }
    }

    // MARK: - Elections

    /// The node that should campaign first in a Raft group that has just been opened.
    public func firstCandidate(among replicas: [NodeID]) -> NodeID? {
        replicas.filter { $0 == replicas.first || core.presence.isHere($0) }.min { core.ranking.rank(of: $0) < core.ranking.rank(of: $1) }
    }

    /// Starts an election if the lost node led the Raft group, or was about to.
    func noteLoss(of node: NodeID, in replica: Replica) {
        if replica.raft.leader == nil, replica.raft.hardState.vote?.node == node { return core.elect(replica) }
        guard replica.raft.leader?.node == node else { return replica.raft.reportUnreachable(node) }
        core.nodes.noteLostLeadership(of: node)
        core.elect(replica)
    }

    /// Tells a Raft member on this node how to behave while the node's disk is sick: whether to leave elections to the others, and whether
    /// to apply metadata before it is synced.
    func adapt(_ replica: Replica) {
        replica.raft.defersToOthers = core.ranking.excludes(core.voter.node, in: replica.configuration, core.presence)
        // Only a replica that was announced as a follower may apply early. A deposed controller that has not been told yet would take its
        // successor's entries for its own, because it matches entries to waiting requests by their index alone.
        let isFollower = if case .follower = replica.announcedRole { true } else { false }
        replica.raft.appliesBeforeSync = replica.group == .metadata && isFollower && core.ranking.sick[core.voter.node] != nil
    }

    /// Campaigns again if a sick node has just deposed this leader. A transfer can reach a node just before its disk is reported as sick.
    /// That node's higher term then deposes the leader, although it cannot win the election.
    func campaignIfDeposed(_ replica: Replica, by node: NodeID) {
        guard replica.raft.leader == nil, core.ranking.excludes(node, in: replica.configuration, core.presence) else { return }
        replica.raft.campaign(prompt: true)
    }

    private func hasVotedForHealthyPeer(_ replica: Replica) -> Bool {
        guard let candidate = replica.raft.hardState.vote?.node else { return false }
        return candidate != replica.node && core.presence.isHere(candidate) && core.ranking.sick[candidate] == nil
    }

    /// On a member that does not lead, reacts to the news of a sick node: starts an election, or watches the sick leader.
    private func replaceLeader(of replica: Replica) {
        let configuration = replica.raft.configuration
        guard let leader = replica.raft.leader else {
            // The transfer from the sick node can overtake its report. A campaign now would depose the member that this one has just voted
            // for.
            if hasVotedForHealthyPeer(replica) { return }
            // The sick node may be a candidate whose vote never reaches its disk.
            if configuration.voters.contains(where: { core.ranking.sick[$0.node] != nil }) { core.elect(replica) }
            return
        }
        guard core.ranking.excludes(leader.node, in: configuration, core.presence) else { return }
        // The leader's core may be blocked in a write to a segment. An awake follower then times out and campaigns.
        replica.raft.wake()
        core.markDirty(replica)
    }

    // MARK: - Transfers

    /// Transfers to a fitter voter, or to the preferred leader if that is as fit as any.
    /// - Returns: whether a transfer has begun.
    func improve(_ replica: Replica, preferred: NodeID?) -> Bool {
        // Whether a sick disk is a reason to transfer depends on the majority: see `leaveSickNode`.
        let own = core.ranking.rankWithoutDisk(of: core.voter.node)
        guard own > .suited || preferred.map({ $0 != core.voter.node }) ?? false else { return false }
        // A transfer stops the writes until its target has them all, so a mere preference waits while the link is full.
        if own == .suited, let preferred, core.windows.hasWaitingEntries(for: preferred) { return false }
        // Do not return a leadership at once to the node that it came from.
        let transferredFrom = replica.transferredFrom.flatMap { core.environment.clock.now < $0.at + PeerTiming.returnMin ? $0.node : nil }
        let targets = fittest(of: readyVoters(of: replica).filter { $0.id.node != transferredFrom }, in: replica)
        guard let best = targets.first.map({ rank(of: $0, in: replica) }), best <= own else { return false }
        if let target = targets.first(where: { $0.id.node == preferred }) { return transfer(replica, toOneOf: [target]) }
        return best < own && transfer(replica, toOneOf: targets)
    }

    /// Wakes a leader at the end of a broken link, and transfers to a fitter voter at once. Steering repeats a transfer that fails.
    func leaveBrokenLink(_ replica: Replica) {
        replica.raft.wake()
        core.markDirty(replica)
        guard core.ranking.withBrokenLink.contains(core.voter.node) else { return }
        // The node that has just returned this leadership may be the only one that reaches both ends.
        replica.transferredFrom = nil
        _ = improve(replica, preferred: nil)
    }

    /// Transfers the leadership away from this sick node, if a majority of healthy voters responds.
    private func leaveSickNode(_ replica: Replica) {
        // A node that is online need not be the voter: it may have a new data directory. Only a member that responds can vote.
        let healthy = replica.members.filter {
            $0.state != .probe && core.presence.isHere($0.id.node) && core.ranking.sick[$0.id.node] == nil
        }
        guard replica.configuration.hasMajority(where: { voter in healthy.contains { $0.id == voter } }) else { return }
        let fitter = readyVoters(of: replica).filter { rank(of: $0, in: replica) < core.ranking.rank(of: core.voter.node) }
        transfer(replica, toOneOf: fittest(of: fitter, in: replica))
    }

    /// Transfers from a damaged replica to the first of the fittest nodes that have the damaged records.
    func leaveDamagedReplica(_ replica: Replica, forOneOf nodes: [NodeID]) {
        let ready = readyVoters(of: replica).filter { rank(of: $0, in: replica) <= .damaged }
        let sources = nodes.compactMap { node in ready.first { $0.id.node == node } }
        transfer(replica, toOneOf: Array(fittest(of: sources, in: replica).prefix(1)))
    }

    /// Transfers a leadership before this node stops. Called repeatedly until it is gone or the caller times out.
    /// - Returns: whether this node still leads the group although another node could.
    public func resign(from group: RaftGroupID) -> Bool {
        guard let replica = core.replicas[group], replica.raft.role == .leader else { return false }
        // The quorum check clears `isActive` until the next response, and a sleeping group gets none.
        let targets = replica.members.filter { $0.isVoter && ($0.isActive || $0.state == .replicate) && !core.nodes.isLost($0.id.node) }
        let ready = readyVoters(of: replica)
        transfer(replica, toOneOf: fittest(of: ready.isEmpty ? targets : ready, in: replica))
        return !targets.isEmpty
    }

    private func rank(of member: ReplicaStatus, in replica: Replica) -> LeaderRank {
        max(core.ranking.rank(of: member.id.node), replica.isDamaged(on: member.id.node) ? .damaged : .suited)
    }

    private func fittest(of members: [ReplicaStatus], in replica: Replica) -> [ReplicaStatus] {
        let best = members.map { rank(of: $0, in: replica) }.min()
        return members.filter { rank(of: $0, in: replica) == best }
    }

    /// The other voters that could take over at once. Empty unless the replica leads.
    private func readyVoters(of replica: Replica) -> [ReplicaStatus] {
        let configuration = replica.configuration
        return replica.members.filter {
            configuration.voters.contains($0.id) && replica.isUpToDate($0)
                && !core.ranking.excludes($0.id.node, in: configuration, core.presence)
        }
    }

    /// Transfers to one of the most up-to-date members. The choice depends on the group id, which spreads the groups over the nodes.
    @discardableResult
    private func transfer(_ replica: Replica, toOneOf targets: [ReplicaStatus]) -> Bool {
        guard let best = targets.map(\.match).max() else { return false }
        let complete = targets.filter { $0.match == best }
        do throws(TransferError) {
            try replica.raft.transferLeadership(to: complete[Int(replica.group.rawValue % UInt64(complete.count))].id)
            core.markDirty(replica)
            return true
        } catch {
            core.environment.log(.debug, "Raft group \(replica.group): the leadership transfer is postponed: \(error)")
            return false
        }
    }
}
