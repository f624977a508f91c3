package import Coordination
package import Environment
import KafkaProtocol

extension Transactions {
    /// Serves EndTxn.
    ///
    /// - Parameter raisesEpoch: the producer gets a new epoch for its next transaction (KIP-890), so that a late request of this
    ///   transaction cannot become part of the next. Such a producer may also abort a transaction that it never began, as a precaution.
    package func end(
        _ name: String, _ producer: ProducerIdentity, commits: Bool, raisesEpoch: Bool, reply: @escaping Reply<ProducerResult>,
        _ decision: inout TransactionDecision
    ) {
        recoveryFence.fenceIfRestored(&decision)
        let known: TransactionImage
        let current = image.transactions[name]
        if let current, current.isMirrored {
            return decision.respond(reply, MirroredIDs.end(current, producer, commits: commits, raisesEpoch: raisesEpoch))
        }
        // The client is retrying because the response was lost.
        let isRepeated = raisesEpoch && current?.former == producer
        switch find(name, isRepeated ? current?.producer ?? producer : producer) {
        case .failure(let error): return decision.respond(reply, .failure(error))
        case .success(let found): known = found
        }
        // With the current epoch, an abort is for the next transaction even if that has no participants yet.
        let abortsNext = raisesEpoch && !commits
        if isOpen(name, known) || abortsNext, !isRepeated {
            let retry: (Transactions, inout TransactionDecision) -> Void = { transactions, decision in
                transactions.end(name, producer, commits: commits, raisesEpoch: raisesEpoch, reply: reply, &decision)
            }
            guard known.endedAs == nil else { return afterOutcome(of: name, reply: reply, decision, perform: retry) }
            if commits, commitHold.parks(reply: reply, perform: retry) { return }
            return end(known, name, commits: commits, raisesEpoch: raisesEpoch, reply, &decision)
        }
        switch known.phase {
        case _ where isRepeated && carried.hasBegun(name), .ongoing,
            .empty where isRepeated:
            decision.respond(reply, .failure(.producerFenced))
        case .committing, .aborting:
            let isSame = commits == (known.phase == .committing)
            decision.respond(reply, .failure(isSame ? .concurrentTransactions : .invalidTxnState))
        case .committed where commits && isRepeated == raisesEpoch, .aborted where !commits && isRepeated == raisesEpoch:
            decision.respond(reply, .success(known.producer))
        case .empty, .committed, .aborted: decision.respond(reply, .failure(.invalidTxnState))
        }
    }

    private func end(
        _ known: TransactionImage, _ name: String, commits: Bool, raisesEpoch: Bool, _ reply: @escaping Reply<ProducerResult>,
        _ decision: inout TransactionDecision
    ) {
        guard raisesEpoch else {
            beginEnding(commits: commits, name, known, endedAs: known.producer, next: known.producer, former: known.former, &decision)
            return decision.respond(reply, .success(known.producer))
        }
        guard let next = successor(of: known.producer) else { return decision.respond(reply, .failure(.coordinatorLoadInProgress)) }
        beginEnding(commits: commits, name, known, endedAs: known.producer.next, next: next, former: known.producer, &decision)
        decision.respond(reply, .success(next))
    }

    /// Logs the commit or abort, and emits the effect that sends its markers.
    func beginEnding(
        commits: Bool, _ name: String, _ known: TransactionImage, endedAs: ProducerIdentity, next: ProducerIdentity,
        former: ProducerIdentity?, _ decision: inout TransactionDecision
    ) {
        invariant(known.endedAs == nil, "a transaction must not end before the markers of the previous one are written")
        carried.end(name, known, &decision)
        log(.ending(commits: commits, endedAs: endedAs, producer: next, former: former, participants: nil), of: name, in: &decision)
        deadlines[name]?.at = .distantFuture
        guard let participants = image.transactions[name]?.participants, !participants.isEmpty else {
            return log(.ended, of: name, in: &decision)
        }
        open[name] = OpenOutcome(unwritten: participants)
        emitMarkers(of: [name], &decision)
    }

    /// Participants have written their markers, or were deleted with their topic. After the last one, the transaction has ended.
    package func markersWritten(
        _ name: String, _ serial: UInt64, by participants: some Sequence<RaftGroupID>, _ decision: inout TransactionDecision
    ) {
        guard image.transactions[name]?.serial == serial else { return }
        open[name]?.unwritten.subtract(participants)
        guard open[name]?.unwritten.isEmpty ?? false else { return }
        open[name] = nil
        log(.ended, of: name, in: &decision)
        takeWaiting(for: name, &decision)
    }

    /// The effect waits for the commit: no participant may see a commit or abort that could still be lost with this leader.
    private func emitMarkers(of names: [String], _ decision: inout TransactionDecision) {
        let outcomes = names.compactMap(outcome)
        for name in names { open[name]?.sentAt = decision.now }
        retryAt = retryAt ?? decision.now + Self.retryPause
        decision.emit(.sendMarkers(outcomes))
    }

    private func outcome(_ name: String) -> TransactionOutcome? {
        guard let transaction = image.transactions[name], let (commits, producer) = transaction.outcome, let open = open[name] else {
            return nil
        }
        // After a rotation the next transaction has another producer id, so all records under this id belong to the ending transaction.
        let raisesEpoch = !transaction.carried.isEmpty && transaction.producer.id == producer.id
        return TransactionOutcome(
            name: name, serial: transaction.serial, commits: commits,
            producer: producer, participants: open.unwritten.sorted(), raisesEpoch: raisesEpoch, isRetry: open.sentAt != nil)
    }

    /// How long a participant has to confirm its marker before the marker is sent again.
    package static var retryPause: Duration { .milliseconds(250) }

    func resendMarkers(_ decision: inout TransactionDecision) {
        guard let due = retryAt, due <= decision.now else { return }
        refuseLate(&decision)
        let now = decision.now
        let names = open.inOrder.filter { $0.value.sentAt.map { $0 + Self.retryPause <= now } ?? true }.map(\.name)
        retryAt = open.isEmpty ? nil : now + Self.retryPause
        if !names.isEmpty { emitMarkers(of: names, &decision) }
    }
}
