public import NIOCore

/// The entries that are left of a damaged log. They are in order, but may have gaps.
extension [LogEntry] {
    /// The longest pieces in which each entry follows the one before.
    public var runs: [ArraySlice<LogEntry>] {
        let starts = indices.filter { $0 == 0 || !self[$0].follows(self[$0 - 1].position) }
        return zip(starts, starts.dropFirst() + [count]).map { self[$0..<$1] }
    }

    /// What one member had at two times. Of two entries with the same index, the one with the later term stays.
    public func united(with other: [LogEntry]) -> [LogEntry] {
        var all: [LogEntry] = []
        for entry in (self + other).sorted(by: { ($0.index, $1.term) < ($1.index, $0.term) }) where all.last?.index != entry.index {
            all.append(entry)
        }
        return all
    }

    /// The entries before the first gap.
    public func prefix(consecutiveAfter index: LogIndex) -> [LogEntry] {
        var previous = index
        return Array(
            prefix { entry in
                defer { previous = entry.index }
                return entry.index.previous == previous
            })
    }

    /// Completes a member's log with the entries that damaged logs have left on any member. The result may have gaps.
    ///
    /// A run is part of the log of its last entry's leader (Raft §5.3), and a later leader has all that was committed before (§5.4). So
    /// the most up-to-date run decides, and the others only fill in what it lacks.
    /// - Parameter applied: the position before this log's first entry.
    public func completed(with salvaged: [[LogEntry]], after applied: LogPosition) -> [LogEntry] {
        let others = salvaged.flatMap { $0.filter { $0.index > applied.index && $0.term >= applied.term }.runs }
        let runs = ([self[...]] + others).compactMap { run in run.last.map { (last: $0.position, entries: run) } }
            .sorted { !$1.last.isAtLeastAsUpToDate(as: $0.last) }
        guard let newest = runs.first else { return [] }
        return runs.dropFirst().reduce(Array(newest.entries)) { $0.filled(from: $1.entries) }
    }

    /// Uses the run up to its first entry that cannot belong to this log.
    private func filled(from run: ArraySlice<LogEntry>) -> [LogEntry] {
        var filled: [LogEntry] = []
        var rest = self[...]
        // Only an unclean election begins a term without an empty entry. Its entries end with a configuration of one voter.
        func isUncleanElection(_ term: Term) -> Bool {
            guard let last = rest.first(where: { $0.kind != .normal }), last.kind == .configuration, last.term == term else { return false }
            return Configuration(decoding: last.payload)?.members.count == 1
        }
        for entry in run {
            while let next = rest.first, next.index < entry.index { filled.append(rest.removeFirst()) }
            guard let next = rest.first else { break }
            if next.position == entry.position { continue }
            guard next.index != entry.index, filled.last?.term ?? .zero <= entry.term, entry.term <= next.term else { break }
            if next.index.previous == entry.index, !next.follows(entry.position), !isUncleanElection(next.term) { break }
            filled.append(entry)
        }
        return filled + rest
    }
}

extension LogEntry {
    /// An entry that a state machine adds beside this one, to bridge a gap.
    public func with(payload: ByteBuffer) -> LogEntry { LogEntry(index: index, term: term, kind: .normal, payload: payload) }
}
