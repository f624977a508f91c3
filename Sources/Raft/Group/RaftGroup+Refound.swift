import Environment
import NIOCore

/// Unclean recovery of a group whose majority is permanently lost.
extension RaftGroup {
    /// Makes this member the only voter, with its current log. Entries that only the lost members had are gone, even if they were
    /// committed. Only for an operator who knows that too few disks remain to elect a leader.
    ///
    /// The change has no effect until it is durable. A crash before that leaves the group unchanged.
    /// - Parameter term: the new term is higher than both this one and the member's current term.
    public mutating func refound(after term: Term) {
        guard violation == nil, role != .leader, !isInstalling, term < .limit else { return }
        becomeFollower(max(term, self.term).next, leader: nil)
        isQuiescent = false
        // A newcomer may not campaign until it has caught up, and no leader is left to catch up from.
        arrival = .missing
        var payload = ByteBuffer()
        Configuration(voters: [id]).encode(into: &payload)
        appendToLog(LogEntry(index: log.last.index.next, term: self.term, kind: .configuration, payload: payload))
        campaign()
    }
}
