import Environment
public import NIOCore

/// Unclean recovery of a group whose majority is permanently lost.
extension RaftGroup {
    /// Makes this member the only voter, with its current log. Entries that only the lost members had are gone, even if they were
    /// committed. Only for an operator who knows that too few disks remain to elect a leader.
    ///
    /// It takes effect once it is durable, in a term above both `term` and the member's own. Entries with the `payloads` precede it in the
    /// log. They get the new term, so no other member takes one of its own entries for one of them.
    /// - Parameter replaced: the first entry to drop. It must not be committed.
    public mutating func refound(after term: Term, dropping replaced: LogIndex? = nil, appending payloads: [ByteBuffer] = []) {
        guard violation == nil, role != .leader, !isInstalling, term < .limit else { return }
        becomeFollower(max(term, self.term).next, leader: nil)
        isQuiescent = false
        // A newcomer may not campaign until it has caught up, and no leader is left to catch up from.
        catchUpTarget = .missing
        if let replaced { truncate(from: replaced) }
        for payload in payloads { appendToLog(LogEntry(index: log.last.index.next, term: self.term, kind: .normal, payload: payload)) }
        var payload = ByteBuffer()
        Configuration(voters: [id]).encode(into: &payload)
        appendToLog(LogEntry(index: log.last.index.next, term: self.term, kind: .configuration, payload: payload))
        campaign()
    }
}
