/// A group's state on disk when its node stopped. For a new group, use ``fresh(_:)``.
public struct Recovered: Sendable {
    public var hardState: HardState
    /// Where the log begins: the host's snapshot, or ``SnapshotMark/initial(_:)``.
    public var mark: SnapshotMark
    /// Consecutive from `mark.index + 1`.
    public var entries: [LogEntry]
    /// The last index that the host's state already includes, at least `mark.index`. Entries through it are not applied again.
    public var applied: LogIndex
    /// A lower bound for the commit index, if the host journaled one. Only a hint.
    public var commit: LogIndex
    /// The group exists on other nodes, and this member has no state for it. It may have been a member before and have forgotten its vote,
    /// so its voting is restricted until it has the entries that were committed when it joined.
    public var isNewcomer = false

    public init(hardState: HardState, mark: SnapshotMark, entries: [LogEntry], applied: LogIndex? = nil, commit: LogIndex = .zero) {
        self.hardState = hardState
        self.mark = mark
        self.entries = entries
        self.applied = applied ?? mark.index
        self.commit = commit
    }

    /// The state of a group that has never run on this node.
    public static func fresh(_ configuration: Configuration) -> Recovered {
        Recovered(hardState: .initial, mark: .initial(configuration), entries: [])
    }
}

/// The recovered state is inconsistent, which means that the journal is corrupt.
public enum RecoveryError: Error, Hashable, Sendable {
    /// The indexes are not consecutive, or the terms decrease.
    case notConsecutive(at: LogIndex)
    /// An entry is newer than the recovered term.
    case termBehindLog(Term, last: LogPosition)
    case badConfiguration(at: LogIndex)
    /// The host's state is ahead of its journal.
    case appliedBeyondLog(applied: LogIndex, last: LogIndex)
}
