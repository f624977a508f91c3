package import Environment
import KafkaProtocol

/// The rules of the transaction coordinator. Replay does not assert them, because a violation there would stop every replica.
package enum TransactionInvariants {
    /// Checks a record against the image that it is about to change.
    package static func check(_ record: TransactionRecord, on image: TransactionsImage, _ audit: inout InvariantAudit) {
        let known = image.transactions[record.name]
        switch record.change {
        case .initialized(let producer, _, _):
            guard let known else { return }
            audit.check(!known.isOpen, "a transactional id must not change its producer while a transaction is open")
            audit.check(producer.id != known.producer.id || producer.epoch > known.producer.epoch, "a new producer must fence the old one")
        case .joined:
            audit.check(known != nil && known?.endedAs == nil, "participants may join only a transaction that is not ending")
        case .ending(_, let endedAs, let next, _, _):
            audit.check(known != nil && known?.endedAs == nil, "a transaction must be committed or aborted only once")
            guard let known else { return }
            audit.check(
                endedAs == known.producer || endedAs == known.producer.next, "markers must carry the producer's epoch or the next one")
            audit.check(next.id != endedAs.id || next.epoch >= endedAs.epoch, "a producer's epoch must never decrease")
        case .ended: audit.check(known?.endedAs != nil, "only a committing or aborting transaction may complete")
        case .forgotten: audit.check(known?.isOpen == false, "only a transactional id without an open transaction may expire")
        case .allFenced: break
        }
    }

    /// Checks the pending image and the leader-only state between two decisions.
    package static func check(_ logic: Transactions, _ audit: inout InvariantAudit) {
        for (name, transaction) in logic.image.transactions {
            let isEnding = transaction.phase == .committing || transaction.phase == .aborting
            audit.check(isEnding == (transaction.endedAs != nil), "a transaction must have a marker exactly while it is ending")
            audit.check(isEnding == (logic.open[name] != nil), "the leader must send markers exactly for the transactions that are ending")
            audit.check(isEnding || logic.waiting[name] == nil, "a request may wait only for a transaction that is ending")
            audit.check(
                transaction.isOpen != transaction.participants.isEmpty, "a transaction must have participants exactly while it is open")
            audit.check(logic.open[name]?.unwritten.isSubset(of: transaction.participants) ?? true, "only participants may get markers")
            if transaction.phase == .ongoing {
                audit.check(logic.deadlines[name].map { $0.at < .distantFuture } ?? false, "an ongoing transaction must have a timeout")
            }
        }
        audit.check(
            logic.image.active.map(\.name) == logic.image.transactions.filter { $0.value.isOpen || !$0.value.carried.isEmpty }.map(\.name),
            "the image must list exactly its active ids")
        audit.check(logic.open.isEmpty || logic.retryAt != nil, "unconfirmed markers must be due for a retry")
    }
}
