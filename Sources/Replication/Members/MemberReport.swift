public import Environment
public import Raft

/// What one node has of a group.
public struct MemberReport: Hashable, Sendable {
    public var group: RaftGroupID
    /// Who it is now: with another data directory than it had, it is another.
    public var member: VoterID
    /// Whose votes count, as far as it knows: in both halves, while they change.
    public var voters: [VoterID]
    public var last: LogPosition
    /// It leads, or hears from who does.
    public var isLed: Bool

    public init(group: RaftGroupID, member: VoterID, voters: [VoterID], last: LogPosition, isLed: Bool) {
        self.group = group
        self.member = member
        self.voters = voters
        self.last = last
        self.isLed = isLed
    }
}

extension ReplicationCore {
    /// nil if the group has no replica here.
    public func memberReport(of group: RaftGroupID) -> MemberReport? {
        guard let replica = replicas[group] else {
            // It still has its vote and its entries, so a recovery must not count it as lost.
            return closedReplicas[group].map { MemberReport(group: group, member: voter, voters: [], last: $0, isLed: false) }
        }
        let configuration = replica.raft.configuration
        return MemberReport(
            group: group, member: voter, voters: Array(Set(configuration.voters + configuration.outgoing)).sorted(),
            last: replica.raft.last,
            isLed: replica.raft.leader != nil)
    }

    /// Has a group go on with what this node has of it, since an operator knows that most of its members are lost for good: see
    /// ``RaftGroup/refound(after:)``.
    public func refound(_ group: RaftGroupID, after term: Term) {
        guard let replica = replicas[group], replica.raft.leader == nil, !replica.isBusyWithSnapshot else { return }
        environment.log(
            .warning,
            "Raft group \(group) continues with the \(replica.raft.last.index) entries on this node: entries that only the lost disks held are lost"
        )
        replica.raft.refound(after: term)
        markDirty(replica)
    }
}
