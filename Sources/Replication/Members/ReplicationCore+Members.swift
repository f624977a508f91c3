public import Environment
import Raft

// How the groups that this node leads come to have the members and the leader that they shall have. One step at a time: what is not done in one is begun
// again in the next, by whoever leads then.

/// The members that a group shall have.
public struct WantedMembers: Sendable {
    public var voters: [VoterID]
    /// They get the log, and neither vote nor count.
    public var learners: [VoterID]
    /// Who shall lead when all is well; nil: whoever does.
    public var leader: NodeID?

    public init(voters: [VoterID], learners: [VoterID] = [], leader: NodeID? = nil) {
        self.voters = voters
        self.learners = learners
        self.leader = leader
    }
}

/// How far a group is.
public enum Steering: Sendable {
    /// Its members are not yet those wanted, or this node does not lead it.
    case onTheWay
    /// Its members are, and leadership goes to another.
    case handingOver
    /// Nothing is left to do, or not now.
    case arrived
}

extension ReplicationCore {
    /// A newcomer votes once it lacks no more entries than this.
    static let lagMax: UInt64 = 256

    /// Takes a step toward the members wanted, if this node leads the group and the step before is done.
    /// - Parameter renewed: nodes that have come back with another data directory, which the metadata may not know yet.
    public func steer(_ group: RaftGroupID, toward wanted: WantedMembers, renewed: Set<NodeID>) -> Steering {
        guard let replica = replicas[group], case .leader = replica.announcedRole else { return .onTheWay }
        let current = replica.raft.configuration
        guard !current.isJoint, replica.raft.configurationIndex <= replica.raft.commit else { return .onTheWay }
        let goal = Configuration(voters: wanted.voters, learners: wanted.learners)
        if current == goal { return handOver(replica, to: wanted.leader) ? .handingOver : .arrived }
        let newcomers = goal.voters.filter { !current.voters.contains($0) }
        let strangers = (newcomers + goal.learners).filter { !current.isMember($0) }
        if !strangers.isEmpty {
            guard replica.machine.prepareToAdd(strangers) else { return .onTheWay }
            // They learn before they vote, so that the group does not wait for them. Those that shall only learn do not wait for the others either: a voter that is
            // wanted may be gone for good, and nobody can say so but who takes its place.
            change(replica, voters: current.voters, learners: current.learners + strangers)
        } else if newcomers.allSatisfy({ isClose($0, in: replica) && hasHeardThatItBelongs($0, in: replica) }),
            areMostHere(goal.voters, renewed: renewed), !dropsRepairSource(goal.voters, of: replica)
        {
            change(replica, voters: goal.voters, learners: goal.learners)
        }
        return .onTheWay
    }

    /// Whether the change would remove a copy that a damaged replica may need for its repair. A node that is down or damaged has no such copy.
    private func dropsRepairSource(_ voters: [VoterID], of replica: Replica) -> Bool {
        let own = voter.node
        func isDamaged(_ node: NodeID) -> Bool { node == own ? replica.machine.isDamaged : replica.isDamaged(on: node) }
        let staying: [NodeID] = voters.map(\.node)
        let dropped: [NodeID] = replica.raft.configuration.voters.map(\.node).filter { !staying.contains($0) }
        let dropsHealthy = dropped.contains { ($0 == own || presence.isHere($0)) && !isDamaged($0) }
        return dropsHealthy && staying.contains { isDamaged($0) }
    }

    /// A group that came to voters of whom most are away would stand still until they are back, though it did well without them.
    private func areMostHere(_ voters: [VoterID], renewed: Set<NodeID>) -> Bool {
        var presence = presence
        presence.living.subtract(renewed)
        return !presence.lacksMajority(voters.lazy.map(\.node))
    }

    /// Notes for a group led here which nodes shall have a complete replica of it and have none.
    /// - Parameter renewed: nodes that have come back with another data directory, which the metadata may not know yet.
    public func look(for wanted: [VoterID], of group: RaftGroupID, renewed: Set<NodeID>) {
        guard let replica = replicas[group] else { return }
        let voters = replica.raft.configuration.voters
        let absent = wanted.filter {
            $0 != voter && (renewed.contains($0.node) || !voters.contains($0) || !isClose($0, in: replica))
        }
        if !absent.isEmpty { lacking[group] = absent.map(\.node) }
    }

    /// Everything is about to be looked at anew.
    public func forgetLacking() { lacking = [:] }

    /// Whether Raft has heard of a member lately is no question to ask here: it forgets that as often as groups are steered, and may do so each time just before.
    func isClose(_ member: ReplicaStatus, in replica: Replica) -> Bool {
        member.state == .replicate && presence.isHere(member.id.node)
            && member.match.rawValue + Self.lagMax >= replica.raft.last.index.rawValue
    }

    private func isClose(_ member: VoterID, in replica: Replica) -> Bool {
        replica.raft.replica(member).map { isClose($0, in: replica) } ?? false
    }

    /// Until it has, its node may still be about to remove what it had in an earlier life: see ``isDispensable(_:)``.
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

    /// Whether this node leads the group and serves.
    public func isLed(_ group: RaftGroupID) -> Bool {
        if case .leader = replicas[group]?.announcedRole { true } else { false }
    }

    /// Whether a group does well without the replica here: it is no member any more, or others go on in a later term and do not speak to it.
    /// The latter is no proof: a voter may hear of a new leader before it hears from that leader.
    public func isDispensable(_ group: RaftGroupID) -> Bool {
        guard let replica = replicas[group], !isLed(group) else { return false }
        if !replica.raft.configuration.isMember(voter) { return replica.raft.configurationIndex <= replica.raft.commit }
        guard let leader = leaders.leader(of: group), leader.node != voter.node, replica.raft.leader == nil else { return false }
        return leader.term > replica.raft.term
    }

    /// How long a connected leader must ignore a replica before the replica concludes that it was removed. A replica without a leader sends pre-votes
    /// many times in this period, and a leader responds to a member's pre-vote with a heartbeat.
    private static let ignoredMin: Duration = .seconds(5)

    /// Whether the group's leader is connected and still ignores this replica. A member that was removed while it was down never receives that entry,
    /// and the term need not have changed since.
    public func isIgnoredByLeader(_ group: RaftGroupID) -> Bool {
        guard let replica = replicas[group], let since = replica.leaderlessSince, let leader = leaders.leader(of: group) else {
            return false
        }
        return leader.node != voter.node && leader.term >= replica.raft.term && presence.isHere(leader.node)
            && environment.clock.now - since >= Self.ignoredMin
    }

    // MARK: - Leadership

    /// How long a leadership is not given back to the node that it came from: a node that is about to stop gives away all it has, and then goes on for a
    /// moment to tell its clients.
    private static let returnMin: Duration = .seconds(5)

    private func handOver(_ replica: Replica, to node: NodeID?) -> Bool {
        if let giver = replica.giver, giver.node == node, environment.clock.now < giver.at + Self.returnMin { return false }
        if let node, replica.isDamaged(on: node) { return false }
        guard let node, node != voter.node, presence.isHere(node), !slowDisks.slow.contains(node),
            let target = replica.raft.replicas.first(where: { $0.id.node == node && $0.isVoter && $0.state == .replicate }),
            target.match.rawValue + Self.lagMax >= replica.raft.last.index.rawValue
        else { return false }
        return transfer(replica, to: target.id)
    }

    func transfer(_ replica: Replica, to target: VoterID) -> Bool {
        do throws(TransferError) {
            try replica.raft.transferLeadership(to: target)
            markDirty(replica)
            return true
        } catch {
            environment.log(.debug, "Raft group \(replica.group): the leadership transfer is postponed: \(error)")
            return false
        }
    }

    /// Hands over whatever this node leads, since it is about to stop. Called again and again until nothing is left, or patience ends.
    /// - Returns: how many groups are still led here that somebody else could lead.
    public func resign() -> Int {
        var left = 0
        for group in groups {
            guard let replica = replicas[group], replica.raft.role == .leader else { continue }
            let heirs = replica.raft.replicas.filter { $0.isVoter && $0.isActive && !nodes.isLost($0.id.node) }
            guard !heirs.isEmpty else { continue }
            left += 1
            let healthy = heirs.filter { !slowDisks.slow.contains($0.id.node) }
            transfer(replica, toBestOf: healthy.isEmpty ? heirs : healthy)
        }
        return left
    }

    /// Transfers to one of the members that lack least. The choice varies with the group, so that not all go to one node.
    func transfer(_ replica: Replica, toBestOf heirs: [ReplicaStatus]) {
        guard let best = heirs.map(\.match).max() else { return }
        let complete = heirs.filter { $0.match == best }
        _ = transfer(replica, to: complete[Int(replica.group.rawValue % UInt64(complete.count))].id)
    }
}
