/// Raft's AppendEntries request. The receiver accepts the entries if its log contains `previous`.
public struct Append: Hashable, Sendable {
    public var previous: LogPosition
    /// The leader's commit index. If it is past these entries, the receiver commits only through the last of them.
    public var commit: LogIndex
    /// Consecutive from `previous.index + 1`. Empty in a probe, or if only the commit index is sent.
    public var entries: [LogEntry]

    public init(previous: LogPosition, commit: LogIndex, entries: [LogEntry]) {
        self.previous = previous
        self.commit = commit
        self.entries = entries
    }

    /// Checks that indexes are consecutive, and that terms neither decrease nor exceed the sender's. A correct peer never fails this check.
    func isWellFormed(term: Term) -> Bool {
        if previous.index >= .limit { return false }
        var last = previous
        for entry in entries {
            if entry.index != last.index.next || entry.term < last.term { return false }
            if entry.kind == .configuration && Configuration(decoding: entry.payload) == nil { return false }
            last = entry.position
        }
        return last.term <= term
    }
}

public enum AppendResponse: Hashable, Sendable {
    /// The log is durable and equal to the leader's through `match`.
    case accepted(match: LogIndex)
    /// The follower's log does not match at `previous`, and everything after `hint` conflicts or is missing. `hint` is its last entry at or
    /// before `previous` whose term is not above the requested one. This skips an entire conflicting term in one step (Raft §5.3, last
    /// paragraphs).
    case rejected(previous: LogIndex, hint: LogPosition)
}

public enum SnapshotProgress: Hashable, Sendable {
    /// The follower is fetching the snapshot: do not repeat the offer for now.
    case fetching
    /// The follower could not fetch the snapshot: offer it again.
    case failed
}
