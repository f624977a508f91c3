import Environment
import NIOCore

/// The last resort of a group whose majority is lost for good.
extension RaftGroup {
    /// Makes this member the only voter, with the log that it has. What only the lost members had is gone, and with it the promise that nothing committed ever is:
    /// only for an operator who knows that too few of the others' disks are left to elect anybody.
    ///
    /// Nothing of it leaves or counts before it is durable. After a crash before that, the group is as it was.
    /// - Parameter term: the group goes on later than that, whatever this member has heard of.
    public mutating func refound(after term: Term) {
        guard violation == nil, role != .leader, !isInstalling, term < .limit else { return }
        becomeFollower(max(term, self.term).next, leader: nil)
        isQuiescent = false
        // A newcomer that has not caught up may not campaign, and no leader is left from which it could.
        arrival = .missing
        var payload = ByteBuffer()
        Configuration(voters: [id]).encode(into: &payload)
        appendToLog(LogEntry(index: log.last.index.next, term: self.term, kind: .configuration, payload: payload))
        campaign()
    }
}
