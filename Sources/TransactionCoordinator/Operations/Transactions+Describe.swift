package import Coordination
import KafkaProtocol

/// One entry of a ListTransactions response.
package struct ListedTransaction: Sendable {
    package var name: String
    package var producerID: Int64
    package var phase: TransactionImage.Phase
}

extension Transactions {
    /// Serves DescribeTransactions. Responds with nil if the id is unknown or has expired.
    package func describe(_ name: String, reply: @escaping Reply<TransactionImage?>, _ decision: inout TransactionDecision) {
        decision.answer(reply, image.transactions[name].map { shown(name, $0) })
    }

    /// The transaction as clients see it, including the state that only the leader has.
    func shown(_ name: String, _ transaction: TransactionImage) -> TransactionImage {
        guard let next = next[name], next.isSure else { return transaction }
        var shown = transaction
        shown.participants = participants(of: name, transaction)
        if transaction.phase != .ongoing { (shown.phase, shown.startedAt) = (.ongoing, next.startedAt) }
        return shown
    }

    /// All transactional ids as clients see them.
    package var shown: TransactionsImage {
        var all = image
        for (name, _) in next.inOrder { all.transactions[name] = image.transactions[name].map { shown(name, $0) } }
        return all
    }

    /// Those of the producer ids that may still write or get a marker, sorted. This shard never uses any of the others again.
    package func producerIDsInUse(among asked: Set<Int64>, reply: @escaping Reply<[Int64]>, _ decision: inout TransactionDecision) {
        var used: Set<Int64> = []
        for (name, transaction) in image.transactions {
            let producer = transaction.producer
            if asked.contains(producer.id), producer.epoch < .max || isOpen(name, transaction) { used.insert(producer.id) }
            if let ending = transaction.endedAs?.id, asked.contains(ending) { used.insert(ending) }
        }
        decision.answer(reply, used.sorted())
    }

    /// ListTransactions.
    package func list(
        where isAsked: (TransactionImage) -> Bool, reply: @escaping Reply<[ListedTransaction]>,
        _ decision: inout TransactionDecision
    ) {
        var found: [ListedTransaction] = []
        for (name, transaction) in image.transactions {
            let transaction = shown(name, transaction)
            guard isAsked(transaction) else { continue }
            found.append(ListedTransaction(name: name, producerID: transaction.producer.id, phase: transaction.phase))
        }
        decision.answer(reply, found)
    }
}
