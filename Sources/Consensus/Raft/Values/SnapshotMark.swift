/// The position of a snapshot: the last entry that it includes, and the configuration at that entry.
public struct SnapshotMark: Hashable, Sendable {
    public var index: LogIndex
    public var term: Term
    public var configuration: Configuration

    public init(index: LogIndex, term: Term, configuration: Configuration) {
        self.index = index
        self.term = term
        self.configuration = configuration
    }

    public var position: LogPosition { LogPosition(index: index, term: term) }

    /// The mark of a new group with an empty log. All initial members must use the same configuration.
    public static func initial(_ configuration: Configuration) -> SnapshotMark {
        SnapshotMark(index: .zero, term: .zero, configuration: configuration)
    }
}
