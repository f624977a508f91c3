/// When records without timestamps came: offsets, and times at which everything below them had been written.
///
/// Kafka goes by the time of the segment's file, which a move or a restored backup makes new. Here the leader logs the time, so that every replica has it.
struct ArrivalTimes: Hashable, Sendable {
    struct Entry: Hashable, Sendable {
        var endOffset: Int64
        /// Milliseconds since the epoch.
        var time: Int64
    }

    /// Ascending by offset.
    private(set) var entries: [Entry] = []

    /// At the limit every second one is dropped: what they tell is then a little late.
    static let countMax = 64

    init() {}

    /// - Returns: nil if the offsets do not ascend, or there are too many.
    init?(_ entries: [Entry]) {
        guard entries.count <= Self.countMax else { return nil }
        for (a, b) in zip(entries, entries.dropFirst()) where a.endOffset >= b.endOffset { return nil }
        self.entries = entries
    }

    /// Where what is known ends.
    var endOffset: Int64 { entries.last?.endOffset ?? 0 }

    /// When everything below an offset had been written; nil if that is not known.
    func time(below offset: Int64) -> Int64? { entries.first { $0.endOffset >= offset }?.time }

    mutating func note(_ time: Int64, at endOffset: Int64) {
        guard endOffset > self.endOffset else { return }
        if entries.count == Self.countMax {
            // The newest stays: what lies below it has a time.
            entries = entries.enumerated().compactMap { $0.offset.isMultiple(of: 2) ? nil : $0.element }
        }
        entries.append(Entry(endOffset: endOffset, time: time))
    }

    /// Forgets what tells only of records that are gone.
    mutating func removeBelow(_ logStart: Int64) { entries.removeAll { $0.endOffset <= logStart } }
}
