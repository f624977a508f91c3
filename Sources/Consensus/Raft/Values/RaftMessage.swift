public import Environment

/// A message between two members of a group. It may be lost, duplicated, delayed or reordered.
public struct RaftMessage: Hashable, Sendable {
    public var from: VoterID
    public var to: VoterID
    /// The sender's term. A pre-vote and a granted pre-vote response carry the term in which the candidate would campaign.
    public var term: Term
    public var kind: Kind

    public enum Kind: Hashable, Sendable {
        /// Asks whether the receiver would vote for a log that ends at `last` (Raft thesis §9.6). The response is not binding.
        case preVote(last: LogPosition)
        case preVoteResponse(granted: Bool)
        /// Requests a vote for a log that ends at `last`. With `transfer`, the leader asked for the election, so voters ignore its lease
        /// (thesis §4.2.3).
        case vote(last: LogPosition, transfer: Bool)
        case voteResponse(granted: Bool)
        case append(Append)
        case appendResponse(AppendResponse)
        case heartbeat(Heartbeat)
        /// Repeats the heartbeat's read round.
        case heartbeatResponse(readRound: UInt64)
        /// The receiver needs compacted entries, and should fetch the leader's snapshot. The snapshot is at this mark or later.
        case snapshotOffer(SnapshotMark)
        /// A successful installation is reported with an append response instead.
        case snapshotResponse(SnapshotProgress)
        /// Tells the target of a leadership transfer to campaign now (thesis §3.10).
        case timeoutNow
    }

    public init(from: VoterID, to: VoterID, term: Term, kind: Kind) {
        self.from = from
        self.to = to
        self.term = term
        self.kind = kind
    }
}

/// Asserts the sender's leadership and carries the commit index.
public struct Heartbeat: Hashable, Sendable {
    /// `min(match, commit)`. The receiver is known to have these entries, so it can commit them without a log-matching check.
    public var commit: LogIndex
    /// The newest pending read round, or 0 if there is none. The response echoes it, which confirms that the sender was still the leader
    /// when the round started.
    public var readRound: UInt64
    /// The leader is going to sleep. The receiver sleeps too if its log ends at `commit` (``RaftGroup/quiesce()``).
    public var quiesce: Bool

    public init(commit: LogIndex, readRound: UInt64, quiesce: Bool) {
        self.commit = commit
        self.readRound = readRound
        self.quiesce = quiesce
    }
}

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
