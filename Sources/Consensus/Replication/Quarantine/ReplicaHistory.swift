public import Environment
public import Raft

/// How sure a node is that it still has everything that it acknowledged.
public enum HistoryLoss: Comparable, Sendable {
    /// Nothing points to a loss.
    case intact
    /// The journal's last write was torn. It was acknowledged only if it was damaged after its sync.
    case suspected
    /// Synced data is gone.
    case proven
}

/// What one node has of a Raft group, as it reports it to a replica in ``Quarantine``.
public struct ReplicaHistory: Equatable, Sendable {
    public var group: RaftGroupID
    public var member: VoterID
    public var term: Term
    public var last: LogPosition
    /// Empty if the replica is not open.
    public var voters: [VoterID]
    /// The outgoing voters of a joint configuration.
    public var outgoing: [VoterID]
    public var isLeader: Bool
    public var loss: HistoryLoss

    public init(
        group: RaftGroupID, member: VoterID, term: Term, last: LogPosition, voters: [VoterID], outgoing: [VoterID], isLeader: Bool,
        loss: HistoryLoss
    ) {
        self.group = group
        self.member = member
        self.term = term
        self.last = last
        self.voters = voters
        self.outgoing = outgoing
        self.isLeader = isLeader
        self.loss = loss
    }
}

/// How a replica that may have lost entries and votes can take part in its Raft group again.
///
/// Every commit and every election involved a majority. If the voters whose history is unknown are no majority, an intact replica has
/// therefore seen each of them. The most up-to-date voter's log then holds all committed entries (Raft §5.4.1).
public enum QuarantineVerdict: Equatable, Sendable {
    /// The replica continues in `term`. It supports only candidates whose logs reach `floor`, and that includes itself.
    case rejoin(floor: LogPosition, term: Term)
    /// These nodes may have the only copy of a committed entry.
    case wait(for: [NodeID])
    /// All nodes have responded, and a majority of the voters has lost data. Only an operator may accept that.
    case needsRecovery

    /// - Parameters:
    ///   - responded: the other nodes that responded, with or without a replica.
    ///   - formerLast: where the replica's log ended before the loss, if that is known.
    ///   - grant: the newest for this group. Its voter may have committed alone, although no remaining log shows that.
    ///   - joining: the learners of a partition whose only voter is this replica. A lost entry may have promoted one of them.
    public init(
        own: ReplicaHistory, others: [ReplicaHistory], responded: Set<NodeID>, formerLast: LogPosition? = nil,
        grant: LoneVoterGrant? = nil, joining: [VoterID] = []
    ) {
        let all = [own] + others
        func newest(_ reports: [ReplicaHistory]) -> ReplicaHistory { reports.max { !$0.last.isAtLeastAsUpToDate(as: $1.last) } ?? own }
        // A learner cannot be elected, so no candidate might ever reach its uncommitted entries.
        let voting = Set(all.flatMap { $0.voters + $0.outgoing })
        let floor = newest(all.filter { voting.contains($0.member) || $0.voters.isEmpty }).last
        let members = newest(all.filter { !$0.voters.isEmpty })
        var electorates = [members.voters, members.outgoing]
        if let grant, members.voters.count <= 2, members.last.term < grant.term { electorates.append([grant.voter]) }
        // A voter without a report counts as having lost everything.
        func hasMajority(with loss: HistoryLoss) -> Bool {
            electorates.contains { voters in
                voters.count { voter in (all.first { $0.member == voter }?.loss ?? .proven) >= loss } > voters.count / 2
            }
        }
        let absent = Set((electorates + [joining]).joined().map(\.node)).subtracting(responded).subtracting([own.member.node]).sorted()
        let isComplete = !hasMajority(with: .suspected) || formerLast.map(floor.isAtLeastAsUpToDate) == true
        if !isComplete, !absent.isEmpty {
            self = .wait(for: absent)
        } else if !isComplete, own.loss == .proven, hasMajority(with: .proven) {
            self = .needsRecovery
        } else {
            // A leader that has not responded still counts on what this replica acknowledged. A new term deposes it.
            let term = all.map(\.term).max() ?? own.term
            self = .rejoin(floor: floor, term: absent.isEmpty || all.contains { $0.isLeader && $0.term == term } ? term : term.next)
        }
    }
}
