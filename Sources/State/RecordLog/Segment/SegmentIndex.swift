import Algorithms

/// A sparse index of a segment, from offset to file position and from timestamp to file position.
///
/// It is derived from the segment file, kept in memory while the segment is in use, and written next to it at checkpoints. An entry is only
/// the starting point of a scan. Memory is bounded: at the limit, every second entry is dropped and the interval doubles.
package struct SegmentIndex: Hashable, Sendable {
    /// A batch of the segment.
    struct Entry: Hashable, Sendable {
        /// The batch's base offset minus the segment's base offset.
        var relativeOffset: UInt32
        var position: UInt32
        /// The largest timestamp of the batches before this one; -1 for none.
        var maxTimestampBefore: Int64
    }

    /// Ascending in offset and position; the timestamps never descend.
    private(set) var entries: [Entry] = []
    /// Bytes of the segment that have been indexed.
    private(set) var coveredBytes: Int64 = 0
    /// The largest timestamp of the indexed batches; -1 for none.
    private(set) var maxTimestamp: Int64 = -1
    /// Bytes between two entries.
    private(set) var interval: Int

    /// Entries kept (16 bytes each). At the limit every second one is dropped: a scan then reads up to twice as far.
    static let countMax = 4096

    package init(interval: Int) { self.interval = max(1, interval) }

    /// - Returns: nil if the entries are not ascending, too many, or reach beyond what is covered.
    init?(entries: [Entry], coveredBytes: Int64, maxTimestamp: Int64, interval: Int) {
        guard entries.count <= Self.countMax, interval > 0 else { return nil }
        if let last = entries.last, Int64(last.position) >= coveredBytes || last.maxTimestampBefore > maxTimestamp { return nil }
        for (a, b) in zip(entries, entries.dropFirst())
        where a.relativeOffset >= b.relativeOffset || a.position >= b.position || a.maxTimestampBefore > b.maxTimestampBefore { return nil }
        self.entries = entries
        self.coveredBytes = coveredBytes
        self.maxTimestamp = maxTimestamp
        self.interval = interval
    }

    /// Indexes the next batch. The caller rolls the segment before offsets or positions exceed 32 bits.
    package mutating func note(relativeOffset: Int64, size: Int, maxTimestamp: Int64) {
        if coveredBytes - Int64(entries.last?.position ?? 0) >= Int64(interval), let offset = UInt32(exactly: relativeOffset),
            let position = UInt32(exactly: coveredBytes)
        {
            if entries.count >= Self.countMax {
                entries = stride(from: 0, to: entries.count, by: 2).map { entries[$0] }
                interval = interval > Int.max / 2 ? interval : interval * 2
            }
            entries.append(Entry(relativeOffset: offset, position: position, maxTimestampBefore: self.maxTimestamp))
        }
        coveredBytes += Int64(size)
        self.maxTimestamp = max(self.maxTimestamp, maxTimestamp)
    }

    /// Drops the entries at or past `size` bytes, because the file was truncated there. The part after the last entry must be rescanned.
    mutating func cut(to size: Int64) {
        guard coveredBytes > size else { return }
        while let last = entries.last, Int64(last.position) >= size { entries.removeLast() }
        // `size` may not be a batch boundary, so go back to the last known one.
        coveredBytes = Int64(entries.last?.position ?? 0)
        maxTimestamp = entries.popLast()?.maxTimestampBefore ?? -1
    }

    /// The last entry whose batch begins at or before an offset. Nil means that the scan starts at the beginning of the segment.
    func floor(relativeOffset: Int64) -> Entry? { last { Int64($0.relativeOffset) <= relativeOffset } }

    /// The last entry whose preceding batches all have timestamps below `timestamp`.
    func floor(timestamp: Int64) -> Entry? { last { $0.maxTimestampBefore < timestamp } }

    /// The last entry at or before both a position and an offset.
    func floor(position: Int64, relativeOffset: Int64) -> Entry? {
        last { Int64($0.position) <= position && Int64($0.relativeOffset) <= relativeOffset }
    }

    /// Binary search for the last entry that satisfies `holds`, which must be true for a prefix of the entries.
    private func last(where holds: (Entry) -> Bool) -> Entry? {
        let after = entries.partitioningIndex { !holds($0) }
        return after > 0 ? entries[after - 1] : nil
    }
}
