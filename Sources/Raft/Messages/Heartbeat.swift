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
