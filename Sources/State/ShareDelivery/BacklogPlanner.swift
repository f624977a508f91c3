/// Decides which parked records go into their keys' ``StoredBacklogs``, and which come out again, whenever the leader has read keys.
///
/// It decides on the committed state, so no keys are read while any of its moves is uncommitted.
struct BacklogPlanner {
    /// Reads that have followed each other without a gap. They prove that a span can be extended over the offsets between two records.
    private struct Sweep {
        var end: Int64
        /// The offset of each stored key's last record below `end`.
        var lastOffsets: [UInt64: Int64] = [:]
    }

    /// One element for each log entry.
    var unproposed: [[BacklogMove]] = []
    /// The entries that are planned, and not committed yet.
    var uncommittedCount = 0
    /// The records of those entries.
    var moving = OffsetSet()
    /// The keys were rebuilt from a state that lacks those entries.
    var needsRebuild = false
    /// The most recent one is last. Forgetting one costs each of its keys a further span.
    private var sweeps: [Sweep] = []

    private static let sweepsMax = 8
    private static let rangesPerEntry = 20000

    var byteCount: Int { sweeps.reduce(moving.byteCount) { $0 + $1.lastOffsets.capacity * 16 } }

    /// Call it when the keys are rebuilt. The isolation level may have changed which records a read finds.
    mutating func restart() {
        sweeps = []
        needsRebuild = uncommittedCount > 0
    }

    /// Takes the start of each backlog that begins in a part of the log out of the stored state.
    /// - Parameters:
    ///   - stored: the stored records of those backlogs in the part.
    ///   - newStart: the offset from which a key's records stay stored.
    mutating func takeOut(_ stored: [KeyedOffset], in part: Range<Int64>, _ backlogs: StoredBacklogs, newStart: (UInt64) -> Int64) {
        guard backlogs.firstStart() ?? .max < part.upperBound else { return }
        var moves: [UInt64: BacklogMove] = [:]
        for (key, backlog) in backlogs.byKey {
            guard let start = backlog.spans.first(from: part.lowerBound)?.range.lowerBound, start < part.upperBound else { continue }
            let end = min(newStart(key), part.upperBound)
            if start < end { moves[key] = BacklogMove(key: key, isStoring: false, span: start..<end) }
        }
        for record in stored where moves[record.key]?.span.contains(record.offset) == true { moves[record.key]?.append(record.offset) }
        plan(moves)
    }

    /// Stores the records of each key that follow its last record that cannot be stored.
    /// - Parameters:
    ///   - records: all records in `part` that have keys, in order.
    ///   - backlogStart: a key's records below this offset are queued or finished.
    mutating func store(
        _ records: [KeyedOffset], in part: Range<Int64>, _ backlogs: StoredBacklogs, backlogStart: (UInt64) -> Int64,
        mayStore: (KeyedOffset) -> Bool
    ) {
        let isContinued = { (sweep: Sweep) in part.contains(sweep.end) }
        var continued = sweeps.filter(isContinued)
        sweeps.removeAll(where: isContinued)
        let isNewSweep = continued.isEmpty
        var sweep = continued.popLast() ?? Sweep(end: part.lowerBound)
        for other in continued { sweep.lastOffsets.merge(other.lastOffsets) { max($0, $1) } }
        sweep.end = part.upperBound

        var moves: [UInt64: BacklogMove] = [:]
        for record in records {
            let isStored = backlogs.contains(record)
            let start = backlogStart(record.key)
            guard record.offset >= start, isStored || mayStore(record) else {
                moves[record.key] = nil
                sweep.lastOffsets[record.key] = nil
                continue
            }
            let previous = sweep.lastOffsets.updateValue(record.offset, forKey: record.key) ?? .max
            let isJoined = previous >= start && previous < part.lowerBound && backlogs.byKey[record.key]?.spans.contains(previous) == true
            let span = (moves[record.key]?.span.lowerBound ?? (isJoined ? previous : record.offset))..<record.offset + 1
            moves[record.key, default: BacklogMove(key: record.key, isStoring: true, span: span)].span = span
            if !isStored { moves[record.key]?.append(record.offset) }
        }
        moves = moves.filter { !$0.value.offsets.isEmpty }
        if !isNewSweep || !moves.isEmpty { sweeps = sweeps.suffix(Self.sweepsMax - 1) + [sweep] }
        plan(moves)
    }

    /// Divides the moves into entries. Each entry leaves a valid state, because the leader may change before the next.
    private mutating func plan(_ moves: [UInt64: BacklogMove]) {
        var room = 0
        for var rest in moves.values.sorted(by: { $0.key < $1.key }) {
            for offsets in rest.offsets { moving.insert(offsets) }
            while !rest.span.isEmpty {
                if room <= 0 {
                    unproposed.append([])
                    uncommittedCount += 1
                    room = Self.rangesPerEntry
                }
                var move = rest
                move.offsets = Array(rest.offsets.prefix(room))
                rest.offsets.removeFirst(move.offsets.count)
                let border = rest.offsets.first?.lowerBound ?? rest.span.upperBound
                move.span = move.span.lowerBound..<border
                rest.span = border..<rest.span.upperBound
                unproposed[unproposed.count - 1].append(move)
                room -= move.offsets.count + 1
            }
        }
    }
}
