public import Environment
import Raft

extension [MemberReport] {
    /// Whether these reports of one Raft group prove that it no longer needs a node's vote: the leader's voters exclude the node, and a majority
    /// of those voters has the same configuration and entries of the same term.
    public func provesNoVote(of node: NodeID, leader: NodeID) -> Bool {
        guard let newest = first(where: { $0.member.node == leader }), newest.isLed, !newest.voters.contains(where: { $0.node == node })
        else { return false }
        let agreeing = count { newest.voters.contains($0.member) && $0.voters == newest.voters && $0.last.term == newest.last.term }
        return agreeing > newest.voters.count / 2
    }
}
