public import Raft

/// One group's state, as recovered from the journal.
public struct RecoveredGroup: Sendable {
    /// Nil if the group never voted or saw a term here.
    public var hardState: HardState?
    /// The entries through this position are checkpointed outside the journal.
    public var released: LogPosition = .zero
    /// Consecutive from `released.index + 1`.
    public var entries: [LogEntry] = []

    public init() {}
}
