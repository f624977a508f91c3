import Algorithms
import Environment

/// The part of a group's log that is in memory: the entries after `start`.
///
/// Compaction frees payloads at once but removes array elements in bulk, so it takes amortised constant time per entry.
struct EntryLog: Sendable {
    /// The position just before the first entry in memory: the mark of the last snapshot or compaction.
    private(set) var start: LogPosition
    private(set) var last: LogPosition
    private var storage: [LogEntry] = []
    /// The offset of the first live entry in `storage`. The live entries are a suffix of `storage`.
    private var head: Int { storage.count - Int(last.index.rawValue - start.index.rawValue) }
    /// The sum of all entries' costs.
    private(set) var byteCount = 0

    init(start: LogPosition) {
        self.start = start
        self.last = start
    }

    /// Nil before `start` and after the last entry. The term at `start` is known.
    func term(at index: LogIndex) -> Term? {
        if index == last.index { return last.term }
        if index == start.index { return start.term }
        guard index > start.index, index < last.index else { return nil }
        return storage[offset(of: index)].term
    }

    func entry(at index: LogIndex) -> LogEntry? {
        guard index > start.index, index <= last.index else { return nil }
        return storage[offset(of: index)]
    }

    /// The entry must directly follow `last`.
    mutating func append(_ entry: LogEntry) {
        invariant(entry.index == last.index.next, "log entries must have consecutive indexes")
        storage.append(entry)
        byteCount += entry.cost
        last = entry.position
    }

    /// Removes `index` and everything after it.
    mutating func truncate(from index: LogIndex) {
        guard index <= last.index else { return }
        invariant(index > start.index, "only entries in memory may be truncated")
        let before = index.previous
        let term = term(at: before) ?? start.term
        let first = offset(of: index)
        for entry in storage[first...] { byteCount -= entry.cost }
        storage.removeSubrange(first...)
        last = LogPosition(index: before, term: term)
    }

    /// Drops `index` and everything before it; it must be in the log.
    mutating func compact(to index: LogIndex) {
        guard index > start.index, let term = term(at: index) else { return }
        let drop = offset(of: index) + 1
        for entry in storage[head..<drop] { byteCount -= entry.cost }
        if drop == storage.count {
            storage.removeAll(keepingCapacity: storage.capacity <= 16)
        } else if drop > storage.count / 2 {
            storage.removeSubrange(..<drop)
        } else {
            for i in head..<drop { storage[i].payload = RaftGroup.noPayload }
        }
        start = LogPosition(index: index, term: term)
    }

    /// Discards all entries and restarts the log after `start`.
    mutating func reset(to start: LogPosition) {
        storage = []
        byteCount = 0
        self.start = start
        last = start
    }

    /// The entries from `first` on, up to `bytesMax` in total. The first entry is returned even if it is larger.
    func slice(from first: LogIndex, bytesMax: Int) -> [LogEntry] {
        guard first > start.index, first <= last.index else { return [] }
        let from = offset(of: first)
        var end = from
        var bytes = 0
        while end < storage.count {
            bytes += storage[end].cost
            if bytes > bytesMax && end > from { break }
            end += 1
        }
        return Array(storage[from..<end])
    }

    /// Appends the entries `first...through` to `list`.
    func copy(from first: LogIndex, through: LogIndex, into list: inout [LogEntry]) {
        guard first <= through else { return }
        invariant(first > start.index && through <= last.index, "the requested entries must be in memory")
        if first == through {
            list.append(storage[offset(of: first)])
        } else {
            list.append(contentsOf: storage[offset(of: first)...offset(of: through)])
        }
    }

    /// The index through which to compact so that the remaining entries through `index` cost at most `bytesMax`. It is never below `floor`.
    /// The entry at `index` is kept regardless of its cost.
    func cut(keeping bytesMax: Int, through index: LogIndex, notBefore floor: LogIndex) -> LogIndex {
        let floor = max(floor, start.index)
        guard index > floor, byteCount > bytesMax else { return floor }
        var bytes = storage[offset(of: index)].cost
        var cut = index.previous
        while cut > floor {
            bytes += storage[offset(of: cut)].cost
            if bytes > bytesMax { break }
            cut = cut.previous
        }
        return cut
    }

    /// The sum of the entries' costs in `first...through`.
    func cost(from first: LogIndex, through: LogIndex) -> Int {
        var sum = 0
        var index = max(first, start.index.next)
        while index <= through && index <= last.index {
            sum += storage[offset(of: index)].cost
            index = index.next
        }
        return sum
    }

    /// The last position at or before `index` whose term is at most `term`, or nil if there is none in memory. Terms never decrease along
    /// the log, so a binary search finds it.
    func lastPosition(notAfter index: LogIndex, termAtMost term: Term) -> LogPosition? {
        guard start.term <= term, index >= start.index else { return nil }
        let found = (start.index.rawValue..<min(index, last.index).rawValue).partitioningIndex { candidate in
            self.term(at: LogIndex(candidate + 1)).map { $0 > term } ?? true
        }
        return self.term(at: LogIndex(found)).map { LogPosition(index: LogIndex(found), term: $0) }
    }

    /// Frees memory that an idle group does not need.
    mutating func shrink() {
        if last.index == start.index { storage = [] }
    }

    private func offset(of index: LogIndex) -> Int { head + Int(index.rawValue - start.index.rawValue) - 1 }
}

extension EntryLog {
    /// Whether a log with an entry at `position` differs from this one at or before the committed index. Terms never decrease, so a later
    /// term proves that even for a compacted entry.
    func contradicts(_ position: LogPosition, committed: LogIndex) -> Bool {
        guard position.index <= committed else { return false }
        return term(at: position.index).map { $0 != position.term } ?? (position.term > start.term)
    }
}
