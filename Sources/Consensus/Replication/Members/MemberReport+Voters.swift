public import Environment
import Raft

extension [MemberReport] {
    /// The replica from which a recovery continues: the voter with the newest log. If no voter is left, it is the newest other replica.
    /// A replica that cannot be opened reports no voters, and is chosen only if no other has any entries.
    public var mostComplete: MemberReport? {
        let all = sorted { $0.member < $1.member }
        // An emptied node may have copied the log as a learner before the last leader stepped down.
        let voting = all.filter { $0.voters.contains($0.member) }
        let usable = all.filter { !$0.voters.isEmpty && $0.last.index > .zero }
        let candidates: [MemberReport] = voting.isEmpty ? (usable.isEmpty ? all : usable) : voting
        return candidates.max { !$0.last.isAtLeastAsUpToDate(as: $1.last) }
    }

    /// Whether these reports of one Raft group prove that it no longer needs a node's vote: the leader's voters exclude the node, and a
    /// majority of those voters has the same configuration and entries of the same term.
    public func provesNoVote(of node: NodeID, leader: NodeID) -> Bool {
        guard let newest = first(where: { $0.member.node == leader }), newest.isLed, !newest.voters.contains(where: { $0.node == node })
        else { return false }
        let agreeing = count { newest.voters.contains($0.member) && $0.voters == newest.voters && $0.last.term == newest.last.term }
        return agreeing > newest.voters.count / 2
    }

    /// Whether these reports prove that a replica may be deleted. If it has entries that the leader lacks, a newer leader may have added it
    /// again.
    public func provesRemoval(of replica: MemberReport, leader: NodeID) -> Bool {
        provesNoVote(of: replica.member.node, leader: leader)
            && contains { $0.member.node == leader && $0.last.isAtLeastAsUpToDate(as: replica.last) }
    }
}
