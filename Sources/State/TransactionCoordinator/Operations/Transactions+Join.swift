package import Coordination
package import Environment
package import KafkaProtocol

/// What a partition needs to know about a transaction to accept its records.
package struct OpenTransaction: Equatable, Sendable {
    /// The transaction's number under its transactional id, starting at 1. It equals the serial of its future commit or abort.
    package var number: UInt64
    /// Empty if the transaction has not begun.
    package var participants: Set<RaftGroupID>
}

/// A producer's transaction, or an error.
package typealias OpenTransactionResult = Result<OpenTransaction, ErrorCode>

extension Transactions {
    /// Adds these Raft groups to the transaction, which begins with its first participant. Serves AddPartitionsToTxn and AddOffsetsToTxn,
    /// and the implicit add on a newer client's first records or offsets (KIP-890).
    package func join(
        _ name: String, _ producer: ProducerIdentity, _ participants: Set<RaftGroupID>, reply: @escaping Reply<OpenTransactionResult>,
        _ decision: inout TransactionDecision
    ) {
        recoveryFence.fenceIfRestored(&decision)
        let known: TransactionImage
        switch find(name, producer) {
        case .failure(let error): return decision.respond(reply, .failure(error))
        case .success(let found): known = found
        }
        let present = known.phase == .ongoing ? known.participants : []
        let new = participants.subtracting(present)
        guard known.endedAs == nil else {
            return afterOutcome(of: name, reply: reply, decision) { transactions, decision in
                transactions.join(name, producer, participants, reply: reply, &decision)
            }
        }
        let growth = TransactionFootprint(name, participants: present.count + new.count).bytes - TransactionFootprint(name, known).bytes
        guard memory.admits(growth, for: name, by: nil) else { return decision.respond(reply, .failure(.policyViolation)) }
        begin(name, known, at: decision)
        if !new.isEmpty { log(.joined(new.sorted()), of: name, in: &decision) }
        decision.respond(reply, .success(open(name, image.transactions[name] ?? known)))
    }

    /// Looks up a producer's transaction for a participant that has received records of it.
    package func participants(
        _ name: String, _ producer: ProducerIdentity, reply: @escaping Reply<OpenTransactionResult>,
        _ decision: inout TransactionDecision
    ) {
        recoveryFence.fenceIfRestored(&decision)
        let response = find(name, producer).flatMap { known -> OpenTransactionResult in
            // The caller is about to write, so a transaction in doubt has certainly begun.
            if carried.mayHaveBegun(name) { begin(name, known, at: decision) }
            return known.endedAs != nil && !carried.mayHaveBegun(name) ? .failure(.concurrentTransactions) : .success(open(name, known))
        }
        decision.respond(reply, response)
    }

    /// Called before a write in the transaction. The first write starts the transaction timeout.
    private func begin(_ name: String, _ known: TransactionImage, at decision: TransactionDecision) {
        guard known.phase != .ongoing, !carried.hasBegun(name) else { return }
        watch(name, for: .milliseconds(Int64(known.timeoutMilliseconds)), at: decision.now)
        carried.noteBegun(name)
    }

    private func open(_ name: String, _ known: TransactionImage) -> OpenTransaction {
        OpenTransaction(number: known.serial + 1, participants: participants(of: name, known))
    }

    /// Whether the producer has, or may have, a transaction that is not yet committed or aborted.
    func isOpen(_ name: String, _ transaction: TransactionImage) -> Bool { transaction.phase == .ongoing || carried.mayHaveBegun(name) }

    /// The participants of the transaction that is not yet committed or aborted.
    func participants(of name: String, _ known: TransactionImage) -> Set<RaftGroupID> {
        (known.phase == .ongoing ? known.participants : []).union(carried.participants(of: name))
    }

    func find(_ name: String, _ producer: ProducerIdentity) -> Result<TransactionImage, ErrorCode> {
        guard !name.isEmpty else { return .failure(.invalidRequest) }
        guard let known = image.transactions[name], !known.isMirrored else { return .failure(.invalidProducerIdMapping) }
        guard known.producer.id == producer.id else {
            // A rotation of the producer id fences like any other epoch bump.
            return .failure(producer.isLast && known.former == producer ? .producerFenced : .invalidProducerIdMapping)
        }
        return known.producer.epoch == producer.epoch ? .success(known) : .failure(.producerFenced)
    }
}
