public import Environment
import Raft

// How a core reacts when other nodes come and go, and how it announces its leaderships.

extension ReplicationCore {
    /// Ticks between the staggered campaigns of a group's voters after the leader's node is lost.
    private static let ticksBetweenCampaigns = 3

    /// Called when a node comes up, becomes unreachable or is known to have exited, and when a link breaks or works again.
    public func presenceChanged() {
        let before = presence
        presence = nodes.presence(seenBy: voter.node)
        guard presence != before else { return }
        presenceVersion += 1
        ranking.withBrokenLink = presence.brokenLinks.unfit
        MajorityCheck(self).run(since: before)
    }

    /// Handles a lost node. The groups that it led start an election at once, without waiting for their election timeouts.
    ///
    /// The fittest live voter campaigns now, and the others follow a little later in case it fails. The order rotates with the group id,
    /// which spreads the lost node's load. Groups that this node leads treat their messages to the lost node as undelivered.
    public func peerLost(_ node: NodeID) {
        presenceChanged()
        for group in groups {
            guard let replica = replicas[group] else { continue }
            LeaderChoice(self).noteLoss(of: node, in: replica)
        }
    }

    /// Staggers the campaigns of the live voters of a leaderless group.
    func elect(_ replica: Replica) {
        adaptToSickDisk(replica)
        if replica.raft.defersToOthers {
            replica.raft.forgetLeader()
            return markDirty(replica)
        }
        guard let rank = ranking.place(of: voter, in: replica.group, replica.configuration, presence) else {
            // Asleep, a learner would believe in its leader for ever if no other is elected.
            replica.raft.wake()
            return markDirty(replica)
        }
        if rank == 0 {
            replica.raft.forgetLeader()
            replica.raft.campaign(prompt: true)
        } else {
            replica.raft.forgetLeader(campaignAfter: rank * Self.ticksBetweenCampaigns)
        }
        markDirty(replica)
    }

    /// Handles a node that has become reachable, and schedules the announcement of this core's leaderships to it.
    public func peerCame(_ node: NodeID) {
        presenceChanged()
        announcements.strangers.insert(node)
        ticker.wakeLeaders(withMemberOn: node, of: self)
        environment.cores.wake(core: index)
    }

    /// Announces leaderships to the nodes that lack the groups' logs. Members learn the leader through Raft once it reaches them.
    func announceLeaders(at now: Instant) {
        guard announcements.isDue(at: now) else { return }
        let living = nodes.living
        let isRound = announcements.beginRound(at: now, hasPeers: !living.isEmpty)
        let strangers = announcements.strangers
        let fresh = announcements.fresh
        announcements.strangers = []
        announcements.fresh = []
        guard !living.isEmpty else { return }
        // With many groups, each round repeats only a share of the partitions' announcements. A lost one is repeated within seven rounds.
        let shares = UInt64(min(7, replicas.count / max(1, limits.raft.groupsPerTurn) / 4 * 2 + 1))
        let repeated = !strangers.isEmpty ? groups : isRound ? announcements.repetitions(among: groups, shares: shares) : []
        let candidates = fresh.union(repeated)
        announcements.unreached.subtract(candidates)
        let led = candidates.filter(isLed).sorted()
        for node in living {
            let isTold = isRound || strangers.contains(node)
            let notes = led.compactMap { group -> LeaderNote? in
                guard let replica = replicas[group], case .leader(let term) = replica.announcedRole, !replica.hasReached(node) else {
                    return nil
                }
                announcements.unreached.insert(group)
                return isTold || fresh.contains(group) ? LeaderNote(group: group, leader: voter.node, term: term) : nil
            }
            if !notes.isEmpty { outbound.add(.leaders(notes), to: node) }
        }
    }
}

/// A core's pending announcements of the groups that it leads.
struct LeaderAnnouncements {
    /// Groups that the core has started to lead since the last announcement.
    var fresh: Set<RaftGroupID> = []
    /// Nodes that have received no announcement yet.
    var strangers: Set<NodeID> = []
    /// The groups whose leader some live node may not know: at the last announcement it had no member that had responded, or the members
    /// have changed since.
    var unreached: Set<RaftGroupID> = []
    private var nextRound: Instant?
    private var roundCount: UInt64 = 0

    /// Frames can be lost, so announcements are repeated at this interval.
    private static let roundInterval: Duration = .seconds(3)

    func isDue(at now: Instant) -> Bool { !fresh.isEmpty || !strangers.isEmpty || nextRound.map { $0 <= now } ?? false }

    /// - Returns: whether to repeat announcements now.
    mutating func beginRound(at now: Instant, hasPeers: Bool) -> Bool {
        guard hasPeers else {
            nextRound = nil
            return false
        }
        let isRound = nextRound.map { $0 <= now } ?? false
        if isRound || nextRound == nil { nextRound = now + Self.roundInterval }
        if isRound { roundCount += 1 }
        return isRound
    }

    /// The groups to announce again in this round. Of many partitions, these are one share of those that some node does not replicate.
    func repetitions(among groups: [RaftGroupID], shares: UInt64) -> [RaftGroupID] {
        guard shares > 1 else { return groups + unreached }
        return groups.filter { !$0.isPartition } + unreached.filter { $0.rawValue % shares == roundCount % shares }
    }

    /// When the next round is due. Nil without peers.
    var due: Instant? { nextRound }
}

extension Configuration {
    func hasMember(on node: NodeID) -> Bool {
        voters.contains { $0.node == node } || outgoing.contains { $0.node == node } || learners.contains { $0.node == node }
    }
}

extension Replica {
    /// Whether this leader knows that a member on `node` has part of the log.
    fileprivate func hasReached(_ node: NodeID) -> Bool { members.contains { $0.id.node == node && $0.match > .zero } }
}
