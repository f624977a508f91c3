import Environment
import Replication

// Which idempotent producers are forgotten. The leader decides it by its own clock and logs it; the log can say "all whose newest record is older
// than this", by the times that the records have from their producers.

extension Partition {
    /// Forgets producers that have been silent for so long (`producer.id.expiration.ms`).
    ///
    /// Of these, one goes whose records are older than those of every producer that is not silent. The others stay until that one is silent too, or
    /// until there are too many.
    public func expireProducers(silentFor expiration: Duration) {
        let now = environment.clock.now
        refusedBeginnings.forgetOld(at: now)
        leadership?.ages.note(end: highWatermark, at: now, upTo: expiration)
        guard let leadership else { return }
        let silentBelow = leadership.ages.end(atLeast: expiration, before: now)
        // What is in flight is in the log before this decision.
        var horizon = leadership.producers.values.map(\.lastTimestamp).min() ?? .max
        for state in image.producers.values where state.newestOffset >= silentBelow {
            horizon = min(horizon, state.lastTimestamp)
        }
        if image.producers.values.contains(where: { $0.lastTimestamp < horizon && $0.transactionStart == nil }) {
            proposeQuietly(.expireProducers(before: horizon))
        }
        limitProducers()
    }

    /// At the limit, evicts the eighth of the producers that wrote least recently. Offsets give that order; record timestamps are the clients' choice.
    func limitProducers() {
        guard let leadership, image.producers.count > limits.recordLog.producersMax, leadership.commands.isEmpty else { return }
        let idle = image.producers.filter { $0.value.transactionStart == nil }.map { leadership.producers[$0.key] ?? $0.value }
        guard !idle.isEmpty else { return }
        if replica.featureLevel >= FeatureLevel.evictionByOffset, mutant != .producersEvictedByTimestamp {
            proposeQuietly(.evictProducers(below: idle.map(\.newestOffset).sorted()[idle.count / 8] + 1))
        } else {
            // Older nodes can only expire by timestamp. All producers with the same timestamp go together.
            proposeQuietly(.expireProducers(before: min(idle.map(\.lastTimestamp).sorted()[idle.count / 8], .max - 1) + 1))
        }
    }
}
