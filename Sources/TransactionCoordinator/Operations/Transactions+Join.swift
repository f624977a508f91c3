public import Coordination
public import Environment
public import KafkaProtocol
import Replication

/// What a partition must know of the transaction that it gets records of.
public struct OpenTransaction: Equatable, Sendable {
    /// Which under its transactional id, from 1 on: that of the outcome that it will have.
    public var number: UInt64
    /// Who takes part in it; nobody: it has not begun.
    public var participants: Set<RaftGroupID>
}

/// A producer's transaction, or why there is none.
public typealias TransactionAnswer = Result<OpenTransaction, ErrorCode>

extension Transactions {
    /// AddPartitionsToTxn, AddOffsetsToTxn, and the first records or offsets of newer clients (KIP-890): these Raft groups take part in the transaction, which
    /// begins with the first.
    public func join(
        _ name: String, _ producer: ProducerIdentity, _ participants: Set<RaftGroupID>, reply: @escaping Reply<TransactionAnswer>,
        _ decision: inout TransactionDecision
    ) {
        let known: TransactionImage
        switch find(name, producer) {
        case .failure(let error): return decision.answer(reply, .failure(error))
        case .success(let found): known = found
        }
        let present = known.phase == .ongoing ? known.participants : []
        let carries = decision.featureLevel < FeatureLevel.carriedParticipants.upperBound
        let carried = carries ? participants.subtracting(present).intersection(known.carried) : []
        let new = participants.subtracting(present).subtracting(carried)
        guard known.endedAs == nil || new.isEmpty && !carried.isEmpty else {
            return afterOutcome(of: name, reply: reply, decision) { transactions, decision in
                transactions.join(name, producer, participants, reply: reply, &decision)
            }
        }
        let growth = TransactionFootprint(name, participants: present.count + new.count).bytes - TransactionFootprint(name, known).bytes
        guard memory.admits(growth, for: name, by: nil) else { return decision.answer(reply, .failure(.policyViolation)) }
        begin(name, known, at: decision)
        if !carried.isEmpty {
            next[name, default: NextTransaction(participants: [], startedAt: decision.wallTime)].participants.formUnion(carried)
            next[name]?.isSure = true
        }
        if !new.isEmpty { log(.joined(new.sorted()), of: name, in: &decision) }
        decision.answer(reply, .success(open(name, image.transactions[name] ?? known)))
    }

    /// A producer's transaction: asked by who gets records of it.
    public func participants(
        _ name: String, _ producer: ProducerIdentity, reply: @escaping Reply<TransactionAnswer>,
        _ decision: inout TransactionDecision
    ) {
        let answer = find(name, producer).flatMap { known -> TransactionAnswer in
            // Whoever asks is about to write something.
            if next[name] != nil, mutant != .transactionStaysInDoubt { begin(name, known, at: decision) }
            return known.endedAs != nil && next[name] == nil ? .failure(.concurrentTransactions) : .success(open(name, known))
        }
        decision.answer(reply, answer)
    }

    /// Something is about to be written in the transaction: its time runs from the first on.
    private func begin(_ name: String, _ known: TransactionImage, at decision: TransactionDecision) {
        guard known.phase != .ongoing, !(next[name]?.isSure ?? false) else { return }
        watch(name, for: .milliseconds(Int64(known.timeoutMilliseconds)), at: decision.now)
        next[name]?.isSure = true
    }

    private func open(_ name: String, _ known: TransactionImage) -> OpenTransaction {
        OpenTransaction(number: known.serial + 1, participants: participants(of: name, known))
    }

    /// Of the transaction that has no outcome yet.
    func participants(of name: String, _ known: TransactionImage) -> Set<RaftGroupID> {
        (known.phase == .ongoing ? known.participants : []).union(next[name]?.participants ?? [])
    }

    func find(_ name: String, _ producer: ProducerIdentity) -> Result<TransactionImage, ErrorCode> {
        guard !name.isEmpty else { return .failure(.invalidRequest) }
        guard let known = image.transactions[name] else { return .failure(.invalidProducerIdMapping) }
        guard known.producer.id == producer.id else {
            // A rotation of the producer id fences like any other epoch bump.
            return .failure(producer.isLast && known.former == producer ? .producerFenced : .invalidProducerIdMapping)
        }
        return known.producer.epoch == producer.epoch || mutant == .fencedProducerHeard ? .success(known) : .failure(.producerFenced)
    }
}
