import Coordination
import Environment
import KafkaProtocol

/// The transactional ids that a mirror's promotion has copied from its source. Flink repeats its last EndTxn when it starts from a
/// checkpoint, and needs the source's response.
///
/// A copied id serves nothing but that repetition. Its next producer gets a new producer id, because the source may still use the old one.
package struct MirroredIDs {
    /// Marks a copied id. No client can choose it.
    static let timeoutMilliseconds: Int32 = 0

    private let transactions: Transactions

    package init(_ transactions: Transactions) { self.transactions = transactions }

    /// Stores the state of an id, unless a producer has used the id in this cluster.
    /// - Parameter isCommitted: how the last transaction ended; nil if the producer has not begun one.
    /// - Returns: false if the shard has no memory for it.
    package func adopt(_ name: String, _ producer: ProducerIdentity, isCommitted: Bool?, _ decision: inout TransactionDecision) -> Bool {
        transactions.recoveryFence.fenceIfRestored(&decision)
        if let known = transactions.image.transactions[name] {
            let phase: TransactionImage.Phase = isCommitted.map { $0 ? .committed : .aborted } ?? .empty
            guard known.isMirrored, known.producer != producer || known.phase != phase else { return true }
            transactions.log(.forgotten, of: name, in: &decision)
        } else if !transactions.memory.admits(TransactionFootprint(name, participants: 0).bytes, for: name, by: nil) {
            return false
        }
        transactions.log(.initialized(producer, former: nil, timeoutMilliseconds: Self.timeoutMilliseconds), of: name, in: &decision)
        guard let isCommitted else { return true }
        transactions.log(
            .ending(commits: isCommitted, endedAs: producer, producer: producer, former: nil, participants: nil), of: name, in: &decision)
        transactions.log(.ended, of: name, in: &decision)
        return true
    }

    /// The response to EndTxn for a copied id.
    /// - Parameter raisesEpoch: the original request has raised the epoch (KIP-890), so its repetition has the one before.
    static func end(_ known: TransactionImage, _ producer: ProducerIdentity, commits: Bool, raisesEpoch: Bool) -> ProducerResult {
        guard producer.id == known.producer.id else { return .failure(.invalidProducerIdMapping) }
        guard (raisesEpoch ? producer.next : producer) == known.producer else { return .failure(.producerFenced) }
        return known.phase == (commits ? .committed : .aborted) ? .success(known.producer) : .failure(.invalidTxnState)
    }
}

extension TransactionImage {
    /// Whether the id was copied from a mirror's source, and has had no producer here.
    var isMirrored: Bool { timeoutMilliseconds == MirroredIDs.timeoutMilliseconds }
}
