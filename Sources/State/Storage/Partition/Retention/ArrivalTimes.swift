/// The arrival times of records without timestamps. Each entry has an offset, and a time by which all records below it were written.
///
/// Kafka uses the segment file's modification time, which a reassignment or a restored backup resets. Here the leader logs the time, so
/// that all replicas agree on it.
struct ArrivalTimes: Hashable, Sendable {
    struct Entry: Hashable, Sendable {
        var endOffset: Int64
        /// Milliseconds since the epoch.
        var time: Int64
    }

    /// Ascending by offset.
    private(set) var entries: [Entry] = []

    /// At this limit, every second entry is dropped. The affected records then count as slightly newer than they are.
    static let countMax = 64

    init() {}

    /// - Returns: nil if the offsets do not ascend, or there are too many.
    init?(_ entries: [Entry]) {
        guard entries.count <= Self.countMax else { return nil }
        for (a, b) in zip(entries, entries.dropFirst()) where a.endOffset >= b.endOffset { return nil }
        self.entries = entries
    }

    /// The offset below which arrival times are known.
    var endOffset: Int64 { entries.last?.endOffset ?? 0 }

    /// A time by which all records below an offset were written; nil if it is unknown.
    func time(below offset: Int64) -> Int64? { entries.first { $0.endOffset >= offset }?.time }

    mutating func note(_ time: Int64, at endOffset: Int64) {
        guard endOffset > self.endOffset else { return }
        if entries.count == Self.countMax {
            // Keep the newest entry, so that every record below it still has a time.
            entries = entries.enumerated().compactMap { $0.offset.isMultiple(of: 2) ? nil : $0.element }
        }
        entries.append(Entry(endOffset: endOffset, time: time))
    }

    /// Drops the entries that cover only deleted records.
    mutating func removeBelow(_ logStart: Int64) { entries.removeAll { $0.endOffset <= logStart } }
}
