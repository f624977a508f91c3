/// Moves records of one key between the ranges of a ``DeliveryState`` and the key's stored backlog.
package struct BacklogMove: Equatable, Sendable {
    var key: UInt64
    /// Whether the backlog gains the span, or loses it.
    var isStoring: Bool
    var span: Range<Int64>
    /// The records that move, in order. They lie within the span.
    var offsets: [Range<Int64>] = []

    mutating func append(_ offset: Int64) {
        if let last = offsets.last, last.upperBound == offset {
            offsets[offsets.count - 1] = last.lowerBound..<offset + 1
        } else {
            offsets.append(offset..<offset + 1)
        }
    }
}

/// Unfinished records that are stored by key instead of by offset, so that their size does not depend on what lies between them.
///
/// Every record of a key within that key's spans is unfinished, with a delivery count of 0. Only the log says which offsets these are.
package struct StoredBacklogs: Hashable, Sendable {
    struct Backlog: Hashable, Sendable {
        var spans = OffsetSet()
        /// An estimate once the log has lost a part of the spans.
        var recordCount: Int64 = 0

        /// Assumes that the records are spread evenly. What remains of the spans counts as at least one record.
        func recordCount(in offsets: Range<Int64>) -> Int64 {
            let length = spans.runs(in: offsets).reduce(0) { $0 + $1.range.length }
            guard length < spans.offsetCount else { return recordCount }
            return min(recordCount - 1, Int64((Double(recordCount) * Double(length) / Double(spans.offsetCount)).rounded()))
        }
    }

    private(set) var byKey: [UInt64: Backlog] = [:]
    private(set) var recordCount: Int64 = 0
    private(set) var spanCount = 0
    /// The number of backlogs that begin at each offset.
    private var starts = RangeMap<Int>()

    var isEmpty: Bool { byKey.isEmpty }
    var byteCount: Int { byKey.count * 192 + spanCount * 16 }

    func firstStart(from offset: Int64 = 0) -> Int64? { starts.first(from: offset)?.range.lowerBound }
    func contains(_ record: KeyedOffset) -> Bool { byKey[record.key]?.spans.contains(record.offset) ?? false }

    func recordCount(below offset: Int64) -> Int64 {
        guard firstStart() ?? .max < offset else { return 0 }
        return byKey.values.reduce(0) { $0 + $1.recordCount(in: 0..<offset) }
    }

    /// - Parameter floor: the records below it are deleted.
    mutating func apply(_ move: BacklogMove, floor: Int64) {
        let kept = floor..<Int64.max
        let count = move.offsets.reduce(0) { $0 + $1.clamped(to: kept).length }
        var backlog = byKey[move.key] ?? Backlog()
        if move.isStoring { backlog.spans.insert(move.span.clamped(to: kept)) } else { backlog.spans.remove(move.span) }
        backlog.recordCount += move.isStoring ? count : -count
        set(backlog, for: move.key)
    }

    mutating func remove(_ offsets: Range<Int64>) {
        for (key, var backlog) in byKey where !backlog.spans.runs(in: offsets).isEmpty {
            backlog.recordCount -= backlog.recordCount(in: offsets)
            backlog.spans.remove(offsets)
            set(backlog, for: key)
        }
    }

    mutating func set(_ backlog: Backlog, for key: UInt64) {
        if let old = byKey.removeValue(forKey: key) { tally(old, sign: -1) }
        guard !backlog.spans.isEmpty else {
            // A dictionary never returns its memory.
            if byKey.capacity > 8 * byKey.count + 64 { byKey = Dictionary(uniqueKeysWithValues: byKey.map { ($0.key, $0.value) }) }
            return
        }
        let new = Backlog(spans: backlog.spans, recordCount: max(1, min(backlog.recordCount, backlog.spans.offsetCount)))
        byKey[key] = new
        tally(new, sign: 1)
    }

    private mutating func tally(_ backlog: Backlog, sign: Int) {
        guard let start = backlog.spans.first?.range.lowerBound else { return }
        // Damaged bytes can have any counts.
        recordCount &+= Int64(sign) * backlog.recordCount
        spanCount += sign * backlog.spans.runCount
        let count = (starts[start] ?? 0) + sign
        if count > 0 { starts.set(start..<start + 1, to: count) } else { starts.remove(start..<start + 1) }
    }
}
