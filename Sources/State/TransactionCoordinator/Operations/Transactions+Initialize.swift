package import Coordination
import Environment
package import KafkaProtocol

/// The identity that a producer must use from now on, or an error.
package typealias ProducerResult = Result<ProducerIdentity, ErrorCode>

extension Transactions {
    /// Serves InitProducerId with a transactional id. Fences the previous producer and aborts its open transaction.
    ///
    /// - Parameters:
    ///   - expected: the client's current producer id and epoch, if it is recovering from an error (KIP-360).
    ///   - user: the user that is charged for the memory of a new id.
    package func initialize(
        _ name: String, timeoutMilliseconds: Int32, as expected: ProducerIdentity?, by user: String? = nil,
        reply: @escaping Reply<ProducerResult>, _ decision: inout TransactionDecision
    ) {
        recoveryFence.fenceIfRestored(&decision)
        guard !name.isEmpty else { return decision.respond(reply, .failure(.invalidRequest)) }
        guard timeoutMilliseconds > 0, timeoutMilliseconds <= settings.timeoutMillisecondsMax else {
            return decision.respond(reply, .failure(.invalidTransactionTimeout))
        }
        guard let known = image.transactions[name], !known.isMirrored else {
            guard memory.admits(TransactionFootprint(name, participants: 0).bytes, for: name, by: user) else {
                return decision.respond(reply, .failure(.policyViolation))
            }
            return begin(name, after: nil, former: expected, timeoutMilliseconds, reply, &decision)
        }
        // A retry gets the current identity. A transaction in doubt cannot be this client's, or it would have sent the current identity.
        if let expected, expected == known.former, known.phase != .ongoing, !carried.hasBegun(name), known.endedAs == nil {
            return decision.respond(reply, .success(known.producer))
        }
        guard expected == nil || expected == known.producer || (expected == known.former && known.endedAs != nil) else {
            return decision.respond(reply, .failure(.producerFenced))
        }
        if known.endedAs == nil, isOpen(name, known), !fence(name, known, former: expected, &decision) {
            return decision.respond(reply, .failure(.coordinatorLoadInProgress))
        }
        // The client has to retry until all markers are written.
        guard image.transactions[name]?.endedAs == nil else { return decision.respond(reply, .failure(.concurrentTransactions)) }
        begin(name, after: image.transactions[name]?.producer, former: expected, timeoutMilliseconds, reply, &decision)
    }

    private func begin(
        _ name: String, after producer: ProducerIdentity?, former: ProducerIdentity?, _ timeoutMilliseconds: Int32,
        _ reply: @escaping Reply<ProducerResult>, _ decision: inout TransactionDecision
    ) {
        guard let next = successor(of: producer) else { return decision.respond(reply, .failure(.coordinatorLoadInProgress)) }
        invariant(image.transactions[name]?.isOpen != true, "a transactional id must not change its producer while a transaction is open")
        log(.initialized(next, former: former, timeoutMilliseconds: timeoutMilliseconds), of: name, in: &decision)
        decision.respond(reply, .success(next))
    }

    /// Aborts the open transaction and fences its producer. The producer id rotates if its epochs are exhausted (KAFKA-20090).
    /// - Parameter former: the identity with which the fenced client may continue.
    /// - Returns: false if a new producer id is needed and none is available yet. Nothing has changed then.
    func fence(_ name: String, _ known: TransactionImage, former: ProducerIdentity?, _ decision: inout TransactionDecision) -> Bool {
        guard let next = successor(of: known.producer) else { return false }
        beginEnding(commits: false, name, known, endedAs: known.producer.next, next: next, former: former, &decision)
        return true
    }

    /// - Returns: nil if a new producer id is needed and none is available.
    func successor(of producer: ProducerIdentity?) -> ProducerIdentity? {
        if let producer, !producer.isLast { return producer.next }
        return producerIDs.takeProducerID().map { ProducerIdentity(id: $0, epoch: settings.firstEpoch) }
    }
}
