public import Environment
import Raft

// What a core does when other nodes come and go, and what it tells them.

extension ReplicationCore {
    /// Ticks between the campaigns of those who are not first in line when a leader's node is lost.
    private static let ticksBetweenCampaigns = 3

    /// A node is not heard from any more: groups that it led elect another at once, instead of each waiting for its election timeout.
    ///
    /// The first of the living voters campaigns now, the others a little later, should it not succeed. Who is first turns with the group, so that the load
    /// of the node that is gone is shared. What groups led here had sent to it counts as not arrived.
    public func peerLost(_ node: NodeID) {
        presenceChanged()
        for group in groups {
            guard let replica = replicas[group] else { continue }
            if replica.raft.leader?.node == node { elect(replica) } else { replica.raft.reportUnreachable(node) }
        }
    }

    /// Has the living voters of a group without a leader campaign one after the other.
    func elect(_ replica: Replica) {
        adaptToSlowDisk(replica)
        if replica.raft.defersToOthers {
            replica.raft.forgetLeader()
            return markDirty(replica)
        }
        let voters = slowDisks.candidates(of: replica.raft.configuration, presence)
        guard let place = voters.firstIndex(of: voter) else { return }
        let rank = (place + voters.count - Int(replica.group.rawValue % UInt64(voters.count))) % voters.count
        if rank == 0 {
            replica.raft.forgetLeader()
            replica.raft.campaign(prompt: true)
        } else {
            replica.raft.forgetLeader(campaignAfter: rank * Self.ticksBetweenCampaigns)
        }
        markDirty(replica)
    }

    /// A node is heard from: it is told all that this core leads.
    public func peerCame(_ node: NodeID) {
        presenceChanged()
        leaderNews.strangers.insert(node)
        wakeMembers(on: node)
        environment.cores.wake(core: index)
    }

    /// Tells nodes who leads groups of which they know nothing yet: members know it from the group itself, once they are reached.
    func tellLeaders(at now: Instant) {
        guard leaderNews.isDue(at: now) else { return }
        let living = nodes.living
        let isRound = leaderNews.beginRound(at: now, hasPeers: !living.isEmpty)
        let strangers = leaderNews.strangers
        let fresh = leaderNews.fresh
        leaderNews.strangers = []
        leaderNews.fresh = []
        guard !living.isEmpty else { return }
        let led = isRound || !strangers.isEmpty ? groups : fresh.sorted()
        for node in living {
            let isTold = isRound || strangers.contains(node)
            let notes = led.compactMap { group -> LeaderNote? in
                guard isTold || fresh.contains(group), let replica = replicas[group], case .leader(let term) = replica.announcedRole,
                    !replica.hasReached(node)
                else { return nil }
                return LeaderNote(group: group, leader: voter.node, term: term)
            }
            if !notes.isEmpty { outbound.add(.leaders(notes), to: node) }
        }
    }
}

/// What a core has to tell of the groups that it leads.
struct LeaderAnnouncements {
    /// Groups that it has begun to lead.
    var fresh: Set<RaftGroupID> = []
    /// Nodes that have heard nothing yet.
    var strangers: Set<NodeID> = []
    private var nextRound: Instant?

    /// Frames can be lost: everything is told again at this interval.
    private static let roundInterval: Duration = .seconds(3)

    func isDue(at now: Instant) -> Bool { !fresh.isEmpty || !strangers.isEmpty || nextRound.map { $0 <= now } ?? false }

    /// - Returns: whether everything is to be told to everybody now.
    mutating func beginRound(at now: Instant, hasPeers: Bool) -> Bool {
        guard hasPeers else {
            nextRound = nil
            return false
        }
        let isRound = nextRound.map { $0 <= now } ?? false
        if isRound || nextRound == nil { nextRound = now + Self.roundInterval }
        return isRound
    }

    /// When everything is told again; nil without peers.
    var due: Instant? { nextRound }
}

extension Configuration {
    func hasMember(on node: NodeID) -> Bool {
        voters.contains { $0.node == node } || outgoing.contains { $0.node == node } || learners.contains { $0.node == node }
    }
}

extension Replica {
    /// Whether a member on the node has something of the log, as its leader knows.
    fileprivate func hasReached(_ node: NodeID) -> Bool { raft.replicas.contains { $0.id.node == node && $0.match > .zero } }
}
