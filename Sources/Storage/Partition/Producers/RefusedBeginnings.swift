import Environment

/// First batches of idempotent producers that a replica refused.
///
/// A partition takes a producer that it does not know at any sequence, as Kafka does (KIP-360). But producers have several batches on their way: when
/// the first is refused, because this replica does not lead yet or has no room, and the next comes when it does, that one would be stored first, and
/// the other never or behind it. So what is ahead of a refused beginning waits until that comes again.
struct RefusedBeginnings {
    private struct Beginning {
        var epoch: Int16
        var sequence: Int32
        var refusedAt: Instant
    }

    private var beginnings: [Int64: Beginning] = [:]

    /// How long a producer has to bring a refused batch again. Later it is taken at any sequence.
    static let patience: Duration = .seconds(30)
    /// Producers remembered. Further ones are taken as they come.
    static let countMax = 1000

    var isEmpty: Bool { beginnings.isEmpty }

    /// Notes a refused batch, if none before it is noted already.
    mutating func note(producer: Int64, epoch: Int16, sequence: Int32, at now: Instant) {
        if let known = beginnings[producer] {
            if epoch < known.epoch || (epoch == known.epoch && ProducerState.isAhead(sequence, of: known.sequence)) { return }
        } else if beginnings.count >= Self.countMax {
            forgetOld(at: now)
            guard beginnings.count < Self.countMax else { return }
        }
        beginnings[producer] = Beginning(epoch: epoch, sequence: sequence, refusedAt: now)
    }

    /// Whether a batch of the producer that comes before this one is still to come.
    func awaitsEarlier(producer: Int64, epoch: Int16, than sequence: Int32, at now: Instant) -> Bool {
        guard let known = beginnings[producer], known.epoch == epoch, now - known.refusedAt < Self.patience else { return false }
        return ProducerState.isAhead(sequence, of: known.sequence)
    }

    /// The producer is known from now on.
    mutating func forget(producer: Int64) { beginnings[producer] = nil }

    mutating func forgetOld(at now: Instant) {
        beginnings = beginnings.filter { now - $0.value.refusedAt < Self.patience }
    }
}
