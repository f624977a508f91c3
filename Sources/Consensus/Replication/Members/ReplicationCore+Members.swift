public import Environment
import Raft

// Moves the groups that this node leads toward their target members and preferred leader. Each call takes one step. An unfinished step is
// retried by the next call, on whichever node leads then.

/// A group's target membership.
public struct WantedMembers: Sendable {
    public var voters: [VoterID]
    /// Members that receive the log, but neither vote nor count toward a quorum.
    public var learners: [VoterID]
    /// The preferred leader, which leads unless another voter is fitter. Nil if any of the fittest will do.
    public var leader: NodeID?

    public init(voters: [VoterID], learners: [VoterID] = [], leader: NodeID? = nil) {
        self.voters = voters
        self.learners = learners
        self.leader = leader
    }
}

/// A group's progress toward its target.
public enum Steering: Sendable {
    /// The members differ from the target, or this node does not lead the group.
    case onTheWay
    /// The members match, and the leadership is being transferred.
    case handingOver
    /// Nothing is left to do for now.
    case arrived
}

extension ReplicationCore {
    /// Takes one step toward the target members, if this node leads the group and the previous step is complete.
    /// - Parameter renewed: nodes that have returned with a new data directory, which the metadata may not reflect yet.
    public func steer(_ group: RaftGroupID, toward wanted: WantedMembers, renewed: Set<NodeID>) -> Steering {
        guard let replica = replicas[group], case .leader = replica.announcedRole else { return .onTheWay }
        let current = replica.configuration
        guard !current.isJoint, replica.peek({ $0.configurationIndex <= $0.commit }) else { return .onTheWay }
        let goal = Configuration(voters: wanted.voters, learners: wanted.learners)
        if current == goal { return LeaderChoice(self).improve(replica, preferred: wanted.leader) ? .handingOver : .arrived }
        let newcomers = goal.voters.filter { !current.voters.contains($0) }
        let strangers = (newcomers + goal.learners).filter { !current.isMember($0) }
        if !strangers.isEmpty {
            guard replica.machine.prepareToAdd(strangers) else { return .onTheWay }
            // New voters start as learners, so that commits do not wait for them. Target learners are added in the same step: a target
            // voter may be permanently lost, and only the node that replaces it can report that.
            change(replica, voters: current.voters, learners: current.learners + strangers)
        } else if newcomers.allSatisfy({
            replica.raft.replica($0).map(replica.isUpToDate) == true && hasHeardThatItBelongs($0, in: replica)
        }),
            areMostHere(goal.voters, renewed: renewed), !dropsRepairSource(goal.voters, of: replica),
            // Every commit would wait for such a voter, and it would be left out again.
            goal.voters.count != 2 || !newcomers.contains(where: { cannotStore(on: $0.node) })
        {
            change(replica, voters: goal.voters, learners: goal.learners)
        }
        return .onTheWay
    }

    /// Whether the change would remove a copy that a damaged replica may need for its repair. A node that is down or damaged has no such
    /// copy.
    private func dropsRepairSource(_ voters: [VoterID], of replica: Replica) -> Bool {
        let own = voter.node
        func isDamaged(_ node: NodeID) -> Bool { node == own ? replica.machine.isDamaged : replica.isDamaged(on: node) }
        let staying: [NodeID] = voters.map(\.node)
        let dropped: [NodeID] = replica.raft.configuration.voters.map(\.node).filter { !staying.contains($0) }
        let dropsHealthy = dropped.contains { ($0 == own || presence.isHere($0)) && !isDamaged($0) }
        return dropsHealthy && staying.contains { isDamaged($0) }
    }

    /// Whether a majority of `voters` is online. Otherwise the change would stall a working group until they return.
    private func areMostHere(_ voters: [VoterID], renewed: Set<NodeID>) -> Bool {
        var presence = presence
        presence.living.subtract(renewed)
        return !presence.lacksMajority(voters.lazy.map(\.node))
    }

    /// Records which target voters of a group that this node leads have no in-sync replica.
    /// - Parameter renewed: nodes that have returned with a new data directory, which the metadata may not reflect yet.
    /// - Parameter reported: if no leader has reported the group, its members have time for their first response. As in Kafka, a new
    ///   partition therefore starts fully replicated, and a leader change takes no replica out of sync.
    public func look(for wanted: [VoterID], of group: RaftGroupID, renewed: Set<NodeID>, reported: SyncTable.View) {
        guard let replica = replicas[group] else { return }
        let voters = replica.configuration.voters
        let absent = wanted.filter {
            $0 != voter
                && (renewed.contains($0.node) || !voters.contains($0)
                    || !(replica.isInSync($0) || replica.isStarting($0) && !reported.mentions(group)))
        }
        if !absent.isEmpty { lacking[group] = absent.map(\.node) }
    }

    /// Clears the record of a group's missing replicas before it is checked again.
    public func forgetLacking(of group: RaftGroupID) { lacking[group] = nil }

    /// Until the member has the configuration entry, its node may still delete the replica as obsolete: see ``isDispensable(_:)``.
    private func hasHeardThatItBelongs(_ member: VoterID, in replica: Replica) -> Bool {
        replica.raft.replica(member).map { $0.match >= replica.raft.configurationIndex } ?? false
    }

    private func change(_ replica: Replica, voters: [VoterID], learners: [VoterID]) {
        do throws(MembershipChangeError) {
            _ = try replica.raft.proposeConfiguration(voters: voters, learners: learners)
            let list = voters.map { "\($0.node)" }.joined(separator: ", ")
            environment.log(.info, "Raft group \(replica.group): voters \(list)\(learners.isEmpty ? "" : "; learners: \(learners.count)")")
            markDirty(replica)
        } catch {
            environment.log(.debug, "Raft group \(replica.group): the membership change is postponed: \(error)")
        }
    }

    /// Whether this node leads the group and is ready to serve.
    public func isLed(_ group: RaftGroupID) -> Bool {
        if case .leader = replicas[group]?.announcedRole { true } else { false }
    }

    /// Whether the group no longer needs the local replica: it was removed, or a leader of a later term has not contacted it. The second
    /// case is not proof, because a voter may hear of a new leader before it hears from that leader.
    public func isDispensable(_ group: RaftGroupID) -> Bool {
        guard let replica = replicas[group], !isLed(group) else { return false }
        if !replica.raft.configuration.isMember(voter) { return replica.raft.configurationIndex <= replica.raft.commit }
        guard let leader = leaders.leader(of: group), leader.node != voter.node, replica.raft.leader == nil else { return false }
        return leader.term > replica.raft.term
    }

    /// How long a connected leader must ignore a replica before the replica concludes that it was removed. A replica without a leader sends
    /// pre-votes many times in this period, and a leader responds to a member's pre-vote with a heartbeat.
    private static let ignoredMin: Duration = .seconds(5)

    /// Whether the group's leader is connected and still ignores this replica. A member that was removed while it was down never receives
    /// that entry, and the term need not have changed since.
    public func isIgnoredByLeader(_ group: RaftGroupID) -> Bool {
        guard let replica = replicas[group], let since = replica.leaderlessSince, let leader = leaders.leader(of: group) else {
            return false
        }
        return leader.node != voter.node && leader.term >= replica.raft.term && presence.isHere(leader.node)
            && environment.clock.now - since >= Self.ignoredMin
    }
}
