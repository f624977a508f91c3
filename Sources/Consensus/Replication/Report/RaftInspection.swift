import Environment
import Raft

/// The local member's current view of a Raft group, for troubleshooting. Entries are identified by their log indexes.
public struct RaftInspection: Sendable, Encodable {
    /// The leader's view of another member.
    public struct Follower: Sendable, Encodable {
        public var node: Int32
        public var isVoter: Bool
        /// `replicate`: healthy. `probe`: the leader is searching for where the logs match. `snapshot`: the member needs compacted entries.
        public var state: String
        /// The member has the log on disk through this index.
        public var match: UInt64
        /// The number of entries that the member lacks.
        public var lag: UInt64
        public var isHeard: Bool
    }

    /// A snapshot that this member is fetching.
    public struct Snapshot: Sendable, Encodable {
        /// The source node. Nil until a leader offers a snapshot.
        public var from: Int32?
        /// `waiting` for its turn, `head`, `records`, `installing` or `clearing`.
        public var phase: String
        /// The index of the snapshot's last entry, once it is known.
        public var index: UInt64?
    }

    public var group: UInt64
    /// What the group replicates: `orders-3`, `coordinator 7`, `metadata`. The caller fills it in from the metadata.
    public var name: String?
    public var kind: String
    /// `leader`, `follower`, `candidate`, or `preCandidate` (running a pre-vote).
    public var role: String
    public var term: UInt64
    /// Nil if no leader is known.
    public var leader: Int32?
    public var voters: [Int32]
    /// The voters before the membership change in progress. Nil if there is none.
    public var votersBefore: [Int32]?
    /// Members that receive the log but do not vote.
    public var learners: [Int32]
    public var committed: UInt64
    public var applied: UInt64
    public var last: UInt64
    /// Only on the leader.
    public var followers: [Follower]
    public var snapshot: Snapshot?
    /// Whether the group sleeps: all members have the entire log, and send nothing until there is new work.
    public var isQuiescent: Bool
    /// How many terms' leaders this member has known since its node started.
    public var elections: UInt64
    /// A description of what is wrong. Nil if the group is healthy.
    public var problem: String?
}

extension ReplicationCore {
    /// Inspects the groups on this core, in order of their ids.
    /// - Parameter all: include healthy groups.
    public func inspect(all: Bool, atMost max: Int) -> [RaftInspection] {
        let lost = nodes.lost
        var found: [RaftInspection] = []
        for group in groups where found.count < max {
            guard let replica = replicas[group] else { continue }
            let inspection = inspect(replica, lost)
            if all || inspection.problem != nil { found.append(inspection) }
        }
        return found
    }

    private func inspect(_ replica: Replica, _ lost: Set<NodeID>) -> RaftInspection {
        let raft = replica.raft
        let last = raft.last.index.rawValue
        let configuration = raft.configuration
        func nodes(_ voters: [VoterID]) -> [Int32] { voters.map(\.node.rawValue) }
        var inspection = RaftInspection(
            group: replica.group.rawValue, kind: GroupKind(replica.group).rawValue, role: "\(raft.role)", term: raft.term.rawValue,
            leader: raft.leader?.node.rawValue, voters: nodes(configuration.voters),
            votersBefore: configuration.isJoint ? nodes(configuration.outgoing) : nil, learners: nodes(configuration.learners),
            committed: raft.commit.rawValue, applied: raft.applied.rawValue, last: last,
            followers: raft.replicas.map { member in
                RaftInspection.Follower(
                    node: member.id.node.rawValue, isVoter: member.isVoter, state: "\(member.state)", match: member.match.rawValue,
                    lag: last - min(last, member.match.rawValue), isHeard: !lost.contains(member.id.node))
            }, snapshot: replica.fetch.map(RaftInspection.Snapshot.init), isQuiescent: raft.isQuiescent, elections: replica.elections)
        inspection.problem = problem(of: replica, inspection, lost)
        return inspection
    }

    private func problem(of replica: Replica, _ group: RaftInspection, _ lost: Set<NodeID>) -> String? {
        guard let leader = group.leader else { return "no leader is known" }
        if lost.contains(NodeID(leader)) { return "its leader, node \(leader), is unresponsive" }
        if !replica.stalled.isEmpty { return "\(replica.stalled.count) committed entries are waiting for disk space" }
        if group.snapshot != nil { return "it is receiving a snapshot, because the leader's log no longer has the entries that it needs" }
        if group.votersBefore != nil { return "a membership change is in progress" }
        for (follower, member) in zip(group.followers, replica.members) {
            if !follower.isHeard { return "node \(follower.node) is unresponsive" }
            if follower.lag > 0, !replica.isInSync(member) { return "node \(follower.node) lags by \(follower.lag) entries" }
        }
        return nil
    }
}

extension RaftInspection.Snapshot {
    init(_ fetch: SnapshotFetch) {
        from = fetch.source?.node.rawValue
        index = fetch.intake?.mark.index.rawValue
        switch fetch.phase {
        case _ where !fetch.isActive && fetch.isComing: phase = "waiting"
        case .head(let head):
            phase = "head"
            index = head?.mark.index.rawValue ?? index
        case .decoding: phase = "head"
        case .records: phase = "records"
        case .installing: phase = "installing"
        case .clearing: phase = "clearing"
        }
    }
}
