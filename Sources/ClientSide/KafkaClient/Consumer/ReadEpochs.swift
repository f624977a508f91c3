/// The leader epochs of the batches that a consumer has read from one partition (KIP-320).
struct ReadEpochs: Sendable {
    /// Older epochs are forgotten, and their offsets are then committed without an epoch.
    private static let countMax = 64

    /// Each epoch applies to the positions after its offset, up to the next entry's. It is negative if the batches have none.
    private var entries: [(epoch: Int32, after: Int64)] = []
    private var end: Int64

    /// - Parameter epoch: that of the record before `position`, if it is known.
    init(at position: Int64, epoch: Int32?) {
        end = position
        if let epoch { entries = [(epoch, position - 1)] }
    }

    /// The epoch of the last batch that was read to reach a position; nil if it is unknown.
    func epoch(at position: Int64) -> Int32? {
        guard position <= end, let entry = entries.last(where: { $0.after < position }), entry.epoch >= 0 else { return nil }
        return entry.epoch
    }

    /// Notes the next batch. Offsets that compaction has removed before it count as part of it, because the previous epoch may end there.
    mutating func note(_ epoch: Int32, upTo position: Int64) {
        guard position > end else { return }
        if entries.last?.epoch != epoch { entries.append((epoch, end)) }
        if entries.count > Self.countMax { entries.removeFirst() }
        end = position
    }
}
