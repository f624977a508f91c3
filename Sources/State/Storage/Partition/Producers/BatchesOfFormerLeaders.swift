import Environment
import KafkaRecords

/// Remembers the last batches that each idempotent producer wrote before a leader change.
///
/// Kafka's Java producer has five requests in flight for each connection, not for each partition. While it waits for a former leader's
/// response, it sends any number of later batches to the new leader. These push the unacknowledged batch out of ``ProducerState/batches``,
/// and its retry would get OUT_OF_ORDER_SEQUENCE_NUMBER until it expires.
///
/// Every replica collects these batches as it applies the log, because the leader may change again before the retry. They are not in
/// checkpoints or snapshots.
struct BatchesOfFormerLeaders {
    private struct Remembered {
        var epoch: Int16
        /// Oldest first.
        var batches: [ProducerState.Batch]
        var notedAt: Instant
    }

    private var producers: [Int64: Remembered] = [:]
    /// The leader epoch of the last idempotent batch, and the first such batch in that epoch. The log's table of epochs would not do,
    /// because retention trims it.
    private var leader: (epoch: Int32, firstOffset: Int64) = (-1, 0)

    /// Far longer than a client waits for a response (`request.timeout.ms`, 30 s by default).
    static let lifetime: Duration = .seconds(15 * 60)
    /// For each producer. Enough for four leader changes.
    static let batchesMax = 4 * ProducerState.batchesMax
    static let producersMax = 10_000

    /// Call this before an idempotent batch is applied. If it is its producer's first under this leader, the earlier ones are remembered.
    /// - Parameter state: the producer's committed state; nil if the partition does not know the producer.
    mutating func willApply(_ header: RecordBatchHeader, to state: ProducerState?, at now: @autoclosure () -> Instant) {
        if header.partitionLeaderEpoch != leader.epoch { leader = (header.partitionLeaderEpoch, header.baseOffset) }
        // After an eviction, the producer may start again at any sequence number.
        guard let state else { return producers[header.producerID] = nil }
        if let previous = state.batches.last, previous.lastOffset < leader.firstOffset { note(state, of: header.producerID, at: now()) }
    }

    private mutating func note(_ state: ProducerState, of producer: Int64, at now: Instant) {
        let known = producers[producer]
        guard known != nil || producers.count < Self.producersMax else { return }
        let earlier = known.flatMap { $0.epoch == state.epoch ? $0.batches : nil } ?? []
        let batches = earlier + state.batches.filter { !earlier.contains($0) }
        producers[producer] = Remembered(epoch: state.epoch, batches: batches.suffix(Self.batchesMax), notedAt: now)
    }

    /// The remembered batches of one producer epoch.
    func batches(of producer: Int64, epoch: Int16) -> [ProducerState.Batch] {
        producers[producer].flatMap { $0.epoch == epoch ? $0.batches : nil } ?? []
    }

    mutating func forgetOld(at now: Instant) {
        guard !producers.isEmpty else { return }
        producers = producers.filter { now - $0.value.notedAt < Self.lifetime }
    }
}
