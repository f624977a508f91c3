package import Coordination
package import Environment
import KafkaProtocol

/// One entry of a ListTransactions response.
package struct ListedTransaction: Sendable {
    package var name: String
    package var producerID: Int64
    package var phase: TransactionImage.Phase
}

/// The Raft groups that may still get a marker of a producer.
package struct PendingParticipants: Equatable, Sendable {
    package var producerID: Int64
    /// The transactions with a lower epoch or number have ended, and get no more markers.
    package var epochMin: Int16
    package var numberMin: UInt64
    package var participants: [RaftGroupID]

    package init(producerID: Int64, epochMin: Int16, numberMin: UInt64, participants: [RaftGroupID]) {
        self.producerID = producerID
        self.epochMin = epochMin
        self.numberMin = numberMin
        self.participants = participants
    }
}

extension Transactions {
    /// Serves DescribeTransactions. Responds with nil if the id is unknown or has expired.
    package func describe(_ name: String, reply: @escaping Reply<TransactionImage?>, _ decision: inout TransactionDecision) {
        decision.respond(reply, image.transactions[name].map { carried.shown(name, $0) })
    }

    /// All transactional ids as clients see them.
    package var shown: TransactionsImage {
        var all = image
        for name in carried.names { all.transactions[name] = image.transactions[name].map { carried.shown(name, $0) } }
        return all
    }

    /// The participants of these producers' open transactions, including those whose markers are still being written. A producer
    /// without participants is listed only if it can begin another transaction.
    package func pendingParticipants(
        of asked: Set<Int64>, reply: @escaping Reply<[PendingParticipants]>, _ decision: inout TransactionDecision
    ) {
        var found: [PendingParticipants] = []
        for (name, transaction) in image.activeOrOwning(asked) {
            // Markers carry the former id if the end of the transaction rotated it.
            let ids = (current: transaction.producer.id, ended: transaction.endedAs?.id ?? transaction.producer.id)
            guard asked.contains(ids.current) || asked.contains(ids.ended) else { continue }
            let isPending = transaction.endedAs != nil || isOpen(name, transaction)
            let participants = isPending ? transaction.participants.union(carried.participants(of: name)).sorted() : []
            guard !participants.isEmpty || transaction.producer.epoch < .max else { continue }
            // A marker that is being written ends whatever a participant has open.
            let (epoch, number) = transaction.endedAs == nil ? (transaction.producer.epoch, transaction.serial + 1) : (0, 0)
            for id in asked.intersection([ids.current, ids.ended]) {
                found.append(PendingParticipants(producerID: id, epochMin: epoch, numberMin: number, participants: participants))
            }
        }
        decision.respond(reply, found.sorted { $0.producerID < $1.producerID })
    }

    /// ListTransactions.
    package func list(
        where isAsked: (TransactionImage) -> Bool, reply: @escaping Reply<[ListedTransaction]>,
        _ decision: inout TransactionDecision
    ) {
        var found: [ListedTransaction] = []
        for (name, transaction) in image.transactions {
            let transaction = carried.shown(name, transaction)
            guard isAsked(transaction) else { continue }
            found.append(ListedTransaction(name: name, producerID: transaction.producer.id, phase: transaction.phase))
        }
        decision.respond(reply, found)
    }
}
