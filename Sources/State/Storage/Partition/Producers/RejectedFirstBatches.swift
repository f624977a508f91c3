import Environment

/// Remembers the first batches of idempotent producers that a replica has rejected.
///
/// A partition accepts an unknown producer at any sequence, as Kafka does (KIP-360). But a producer has several batches in flight. If the
/// first is rejected because this replica does not lead yet or is overloaded, the second might be accepted, and the first would be lost or
/// reordered. Later batches are therefore rejected until the producer has retried the first.
struct RejectedFirstBatches {
    private struct Beginning {
        var epoch: Int16
        var sequence: Int32
        var refusedAt: Instant
    }

    private var beginnings: [Int64: Beginning] = [:]

    /// How long a producer has to retry a rejected batch. After that, it is accepted at any sequence.
    static let patience: Duration = .seconds(30)
    /// The maximum number of producers that are tracked. Further ones are accepted at any sequence.
    static let countMax = 1000

    var isEmpty: Bool { beginnings.isEmpty }

    /// Records a rejected batch, unless an earlier batch of the producer is recorded already.
    mutating func note(producer: Int64, epoch: Int16, sequence: Int32, at now: Instant) {
        if let known = beginnings[producer] {
            if epoch < known.epoch || (epoch == known.epoch && ProducerState.isAhead(sequence, of: known.sequence)) { return }
        } else if beginnings.count >= Self.countMax {
            forgetOld(at: now)
            guard beginnings.count < Self.countMax else { return }
        }
        beginnings[producer] = Beginning(epoch: epoch, sequence: sequence, refusedAt: now)
    }

    /// Whether the producer has yet to retry a batch that precedes this sequence.
    func awaitsEarlier(producer: Int64, epoch: Int16, than sequence: Int32, at now: Instant) -> Bool {
        guard let known = beginnings[producer], known.epoch == epoch, now - known.refusedAt < Self.patience else { return false }
        return ProducerState.isAhead(sequence, of: known.sequence)
    }

    /// Whether this is the earliest of the producer's batches that were rejected.
    func isRetry(producer: Int64, epoch: Int16, sequence: Int32) -> Bool {
        beginnings[producer].map { $0.epoch == epoch && $0.sequence == sequence } ?? false
    }

    /// Called when the partition has accepted a batch of the producer.
    mutating func forget(producer: Int64) { beginnings[producer] = nil }

    mutating func forgetOld(at now: Instant) {
        beginnings = beginnings.filter { now - $0.value.refusedAt < Self.patience }
    }
}
