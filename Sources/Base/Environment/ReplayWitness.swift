/// Consecutive committed entries of one Raft group.
public struct EntrySpan: Hashable, Sendable {
    public var group: RaftGroupID
    public var indexes: ClosedRange<UInt64>
    /// The term of the first entry.
    public var term: UInt64

    public init(group: RaftGroupID, indexes: ClosedRange<UInt64>, term: UInt64) {
        self.group = group
        self.indexes = indexes
        self.term = term
    }
}

/// Remembers across restarts which entries a thread was applying when it crashed the process. A kill is no such crash.
public protocol ReplayWitness: Sendable {
    /// One element for each crash of an earlier process.
    var crashes: [EntrySpan] { get }
    /// The file in the data directory that holds them.
    var path: String { get }
    /// The calling thread begins to apply these entries. Does not block.
    func begin(_ entries: EntrySpan)
    func end()
}
