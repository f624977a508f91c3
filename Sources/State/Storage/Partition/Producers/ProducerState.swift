/// A partition's state for one idempotent producer: its epoch and its last batches, which distinguish a retry from a gap (KIP-98).
package struct ProducerState: Hashable, Sendable {
    /// A batch that was appended.
    package struct Batch: Hashable, Sendable {
        package var firstSequence: Int32
        package var lastSequence: Int32
        package var firstOffset: Int64
        package var lastOffset: Int64
        package var timestamp: Int64

        package init(firstSequence: Int32, lastSequence: Int32, firstOffset: Int64, lastOffset: Int64, timestamp: Int64) {
            self.firstSequence = firstSequence
            self.lastSequence = lastSequence
            self.firstOffset = firstOffset
            self.lastOffset = lastOffset
            self.timestamp = timestamp
        }

        /// Sequence numbers wrap from `Int32.max` to 0.
        func contains(_ sequence: Int32) -> Bool { (sequence &- firstSequence) & .max <= (lastSequence &- firstSequence) & .max }
    }

    /// Kafka keeps five: a producer has at most five requests in flight to one leader. See also ``BatchesOfFormerLeaders``.
    package static let batchesMax = 5

    package var epoch: Int16
    /// That of the marker at ``markerOffset``, for DescribeProducers. It is 0 on a replica that knows the marker only from an image
    /// without these epochs, so no decision may depend on it.
    var coordinatorEpoch: Int32 = 0
    /// Oldest first, at most ``batchesMax``.
    package var batches: [Batch]
    /// The largest timestamp of the producer's records, as the producer set it. Expiry entries select producers by it.
    package var lastTimestamp: Int64
    /// The first offset of the producer's open transaction in this partition; nil if it has none.
    package var transactionStart: Int64?
    /// The number of the open transaction; 0 if there is none, or if it began without an `OpeningBatchCommand`.
    package var transactionNumber: UInt64 = 0
    /// The serial number of the producer's newest transaction that has a marker here. It identifies a resent marker.
    package var outcomes: UInt64 = 0
    /// The offset of the producer's newest transaction marker; -1 if there is none.
    package var markerOffset: Int64 = -1
    /// The offset of the producer's last record or marker.
    var newestOffset: Int64 { max(batches.last?.lastOffset ?? -1, markerOffset) }

    package init(epoch: Int16, batches: [Batch] = [], lastTimestamp: Int64 = -1) {
        self.epoch = epoch
        self.batches = batches
        self.lastTimestamp = lastTimestamp
    }

    /// What to do with a batch.
    package enum Verdict: Equatable, Sendable {
        case append
        /// The batch is a retry of this earlier one.
        case duplicate(Batch)
        /// `OUT_OF_ORDER_SEQUENCE_NUMBER`
        case outOfOrder(expected: Int32)
        /// `INVALID_PRODUCER_EPOCH`
        case staleEpoch(current: Int16)
    }

    /// Validates a batch with the sequences `first...last`, which may wrap past `Int32.max` to 0.
    package func judge(epoch batchEpoch: Int16, first: Int32, last: Int32) -> Verdict {
        if batchEpoch < epoch { return .staleEpoch(current: epoch) }
        if batchEpoch > epoch { return first == 0 ? .append : .outOfOrder(expected: 0) }
        if let known = batches.first(where: { $0.firstSequence == first && $0.lastSequence == last }) { return .duplicate(known) }
        guard let newest = batches.last else { return first == 0 ? .append : .outOfOrder(expected: 0) }
        let expected = Self.following(newest.lastSequence)
        return first == expected ? .append : .outOfOrder(expected: expected)
    }

    /// Whether the sequence number is in one of the remembered batches that precede the producer's last transaction marker.
    ///
    /// A producer ends a transaction only when it has no request in flight, so it does not wait for the retry of such a batch. If an
    /// operator aborted the transaction, the retry may as well fail. But an abort makes librdkafka use the numbers of its unacknowledged
    /// batches again, and to acknowledge the new batch as a duplicate would lose its records.
    func finishedTransactionUsed(sequence: Int32, epoch batchEpoch: Int16) -> Bool {
        guard batchEpoch == epoch else { return false }
        return batches.contains { $0.firstOffset < markerOffset && $0.contains(sequence) }
    }

    /// Records an appended batch.
    package mutating func note(_ batch: Batch, epoch batchEpoch: Int16) {
        if batchEpoch != epoch {
            epoch = batchEpoch
            batches = []
        }
        if batches.count == Self.batchesMax { batches.removeFirst() }
        batches.append(batch)
        lastTimestamp = max(lastTimestamp, batch.timestamp)
    }

    /// Records a transaction marker.
    mutating func endTransaction(serial: UInt64, epoch end: Int16, markerAt offset: Int64, timestamp: Int64) {
        if end != epoch {
            epoch = end
            batches = []
        }
        transactionStart = nil
        transactionNumber = 0
        outcomes = max(outcomes, serial)
        markerOffset = offset
        lastTimestamp = max(lastTimestamp, timestamp)
    }

    /// Whether `sequence` is after `other` by less than half of the sequence space. Sequences wrap from `Int32.max` to 0.
    static func isAhead(_ sequence: Int32, of other: Int32) -> Bool {
        let ahead = (sequence &- other) & .max
        return ahead > 0 && ahead < 1 << 30
    }

    /// The sequence after `sequence`; after `Int32.max` comes 0.
    package static func following(_ sequence: Int32) -> Int32 { sequence == .max ? 0 : sequence + 1 }

    /// The sequence `count` records after `first`, wrapping.
    package static func sequence(_ first: Int32, advancedBy count: Int32) -> Int32 {
        let sum = Int64(first) + Int64(count)
        return Int32(truncatingIfNeeded: sum <= Int64(Int32.max) ? sum : sum - Int64(Int32.max) - 1)
    }
}
