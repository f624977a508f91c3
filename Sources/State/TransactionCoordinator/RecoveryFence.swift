import Coordination
package import Environment
import KafkaProtocol

/// Keeps transactions from committing after a restore or an unclean election may have lost some of their records.
package final class RecoveryFence {
    /// When this node's data directory was last restored from a backup.
    package var restoredAt: WallTime?
    private unowned let transactions: Transactions
    /// Whether the image has a producer from before the restore that is not fenced.
    private var isDue = false

    init(_ transactions: Transactions) { self.transactions = transactions }

    func lead(at now: Instant) {
        guard let restoredAt else { return }
        isDue = transactions.image.transactions.contains {
            $0.value.changedAt.milliseconds <= restoredAt.milliseconds && $0.value.producer.epoch < .max
        }
        if isDue { transactions.retryAt = now }
    }

    /// Fences all producers after a restore. Every request of a producer calls it first.
    func fenceIfRestored(_ decision: inout TransactionDecision) {
        guard isDue else { return }
        transactions.retryAt = transactions.retryAt ?? decision.now + Transactions.retryPause
        isDue = false
        transactions.log(.allFenced, of: "", in: &decision)
        for (name, aborted) in transactions.image.active where aborted.endedAs != nil && transactions.open[name] == nil {
            transactions.carried.forget(name)
            transactions.open[name] = Transactions.OpenOutcome(unwritten: aborted.participants)
        }
    }

    /// Aborts the open transactions that have one of these participants, as if they had timed out.
    package func abortTransactions(in recovered: Set<RaftGroupID>, _ decision: inout TransactionDecision) {
        for (name, known) in transactions.image.active
        where known.endedAs == nil && !recovered.isDisjoint(with: transactions.participants(of: name, known)) {
            transactions.abortLate(name, known, &decision)
        }
    }
}
