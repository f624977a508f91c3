/// A sparse mapping between log end offsets and the Raft entries that produced them, for lookups in either direction.
package struct AppliedMarks: Hashable, Sendable {
    package struct Mark: Hashable, Sendable {
        /// The log end once the entry was applied.
        package var endOffset: Int64
        package var applied: AppliedPosition

        package init(endOffset: Int64, applied: AppliedPosition) {
            self.endOffset = endOffset
            self.applied = applied
        }
    }

    /// Ascending in all fields.
    package private(set) var entries: [Mark] = []
    /// Bytes of log between two marks; doubles each time there are too many.
    private var interval: Int64 = 1 << 20
    private var bytesSinceLast: Int64 = 0

    /// Marks kept. At the limit every second one is dropped.
    static let countMax = 256

    package init() {}

    /// - Returns: nil if the entries are not ascending or too many.
    package init?(_ entries: [Mark]) {
        guard entries.count <= Self.countMax else { return nil }
        for (a, b) in zip(entries, entries.dropFirst())
        where a.endOffset > b.endOffset || a.applied.index >= b.applied.index || a.applied.term > b.applied.term { return nil }
        self.entries = entries
    }

    /// Accounts for an entry that added `bytes` to the log. The mark is stored if it is the first, or `interval` bytes after the last one.
    mutating func note(_ mark: Mark, bytes: Int) {
        bytesSinceLast += Int64(bytes)
        guard entries.isEmpty || bytesSinceLast >= interval, mark.applied.index > entries.last?.applied.index ?? 0 else { return }
        bytesSinceLast = 0
        if entries.count >= Self.countMax {
            entries = entries.enumerated().compactMap { $0.offset.isMultiple(of: 2) ? $0.element : nil }
            interval *= 2
        }
        entries.append(mark)
    }

    /// The newest mark whose end offset is not above `offset`.
    package func last(notAbove offset: Int64) -> Mark? { entries.last { $0.endOffset <= offset } }

    /// The newest mark whose entry is not above `index`.
    package func last(notAboveIndex index: UInt64) -> Mark? { entries.last { $0.applied.index <= index } }

    /// Drops the marks at or below a new log start offset, except the newest of them.
    mutating func removeBelow(_ offset: Int64) {
        guard let floor = entries.lastIndex(where: { $0.endOffset <= offset }) else { return }
        entries.removeFirst(floor)
    }

    mutating func removeAll() {
        entries = []
        bytesSinceLast = 0
    }
}

/// The index and term of the last applied entry of a Raft group.
package struct AppliedPosition: Hashable, Sendable {
    package var index: UInt64
    package var term: UInt64

    package init(index: UInt64, term: UInt64) {
        self.index = index
        self.term = term
    }

    /// Nothing has been applied.
    package static let none = AppliedPosition(index: 0, term: 0)
}
