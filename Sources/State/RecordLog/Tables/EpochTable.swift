/// The start offset of each leader epoch (KIP-101), for OffsetForLeaderEpoch and for consumers that detect truncation (KIP-320).
package struct EpochTable: Hashable, Sendable {
    package struct Entry: Hashable, Sendable {
        package var epoch: Int32
        /// The log end when the epoch began.
        package var startOffset: Int64

        package init(epoch: Int32, startOffset: Int64) {
            self.epoch = epoch
            self.startOffset = startOffset
        }
    }

    /// Ascending in both fields.
    package private(set) var entries: [Entry] = []

    package init() {}

    /// - Returns: nil if the entries are not ascending.
    package init?(_ entries: [Entry]) {
        for (a, b) in zip(entries, entries.dropFirst()) where a.epoch >= b.epoch || a.startOffset > b.startOffset { return nil }
        self.entries = entries
    }

    /// The epoch of the newest leader known.
    package var latest: Int32? { entries.last?.epoch }

    /// Records that `epoch` begins at `offset`. Ignores an epoch that is not newer than the latest.
    package mutating func begin(_ epoch: Int32, at offset: Int64) {
        guard epoch >= 0, epoch > entries.last?.epoch ?? -1 else { return }
        // Replace an epoch in which nothing was written, so that each start offset belongs to one epoch.
        if let last = entries.last, last.startOffset >= offset { entries.removeLast() }
        entries.append(Entry(epoch: epoch, startOffset: offset))
    }

    /// The result of OffsetForLeaderEpoch: the largest epoch not above `epoch`, and its end offset. Nil if unknown.
    ///
    /// - Parameter logEnd: the end offset of the latest epoch.
    package func end(of epoch: Int32, logEnd: Int64) -> (epoch: Int32, endOffset: Int64)? {
        guard epoch >= 0, let last = entries.last else { return nil }
        if epoch == last.epoch { return (epoch, logEnd) }
        // The end of an epoch newer than the latest is unknown.
        guard let next = entries.firstIndex(where: { $0.epoch > epoch }) else { return nil }
        // An epoch older than all entries ends where the first entry begins.
        let floor = next > 0 ? entries[next - 1].epoch : epoch
        return (floor, entries[next].startOffset)
    }

    /// The epoch in which the record at `offset` was written; nil if unknown.
    package func epoch(at offset: Int64) -> Int32? { entries.last { $0.startOffset <= offset }?.epoch }

    /// Drops the epochs that end at or before a new log start offset. The epoch that contains this offset now starts there.
    package mutating func removeBelow(_ offset: Int64) {
        guard let floor = entries.lastIndex(where: { $0.startOffset <= offset }) else { return }
        entries.removeFirst(floor)
        entries[0].startOffset = offset
    }
}
