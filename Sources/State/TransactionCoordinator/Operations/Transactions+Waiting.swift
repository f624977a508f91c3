import Coordination
package import Environment
import KafkaProtocol

/// Leader-only state of a producer's next transaction: the carried-over participants, which joined it without a log record.
struct NextTransaction {
    var participants: Set<RaftGroupID>
    var startedAt: WallTime
    /// False if it is unknown whether the transaction began under the previous leader. Until that is resolved, all carried-over Raft groups
    /// count as participants.
    var isSure = true
}

/// A request that waits until all markers of the previous transaction are written.
struct WaitingForOutcome {
    /// At this time the request fails with CONCURRENT_TRANSACTIONS, and the client retries.
    var until: Instant
    var perform: (Transactions, inout TransactionDecision) -> Void
    var refuse: (inout TransactionDecision) -> Void
    var fail: (CoordinatorError) -> Void
}

extension Transactions {
    /// Requests wait here because a client's retry backoff is longer than most markers take.
    private static let outcomeWaitMax: Duration = .seconds(1)
    /// Records of a transaction that a previous leader admitted reach their participants within half of this time, or never.
    private static let doubtMin: Duration = .seconds(4)
    /// The interval between queries about the same transaction in doubt.
    private static let doubtPause: Duration = .seconds(1)

    /// Whether the producer has, or may have, a transaction that is not yet committed or aborted.
    func isOpen(_ name: String, _ transaction: TransactionImage) -> Bool { transaction.phase == .ongoing || next[name] != nil }

    /// Parks a request until the previous transaction's markers are written. `perform` then runs, and must respond through `reply`.
    func afterOutcome<Value>(
        of name: String, reply: @escaping Reply<Result<Value, ErrorCode>>, _ decision: TransactionDecision,
        perform: @escaping (Transactions, inout TransactionDecision) -> Void
    ) {
        waiting[name, default: []].append(
            WaitingForOutcome(until: decision.now + Self.outcomeWaitMax, perform: perform) { decision in
                decision.answer(reply, .failure(.concurrentTransactions))
            } fail: {
                reply(.failure($0))
            })
    }

    /// Resumes the parked requests once all markers are written.
    func takeWaiting(for name: String, _ decision: inout TransactionDecision) {
        let ready = waiting[name] ?? []
        waiting[name] = nil
        for one in ready { one.perform(self, &decision) }
    }

    func refuseLate(_ decision: inout TransactionDecision) {
        for (name, all) in waiting.inOrder {
            let left = all.filter { $0.until > decision.now }
            guard left.count < all.count else { continue }
            waiting[name] = left.isEmpty ? nil : left
            for late in all where late.until <= decision.now { late.refuse(&decision) }
        }
    }

    // MARK: - After a leader change

    /// Marks the next transaction as in doubt: it may have begun under the previous leader without a log record.
    func doubt(_ name: String, _ transaction: TransactionImage, at now: Instant) {
        guard transaction.phase != .ongoing, !transaction.carried.isEmpty else { return }
        next[name] = NextTransaction(participants: transaction.carried, startedAt: transaction.changedAt, isSure: false)
        watch(name, for: max(Self.doubtMin, .milliseconds(Int64(transaction.timeoutMilliseconds))), at: now)
    }

    /// A transaction in doubt has timed out, if it began at all. Queries the participants that would have its records.
    func resolve(_ name: String, _ transaction: TransactionImage, _ open: NextTransaction, _ decision: inout TransactionDecision) {
        let doubtful = DoubtfulTransaction(
            name: name, number: transaction.serial + 1, producerID: transaction.producer.id, participants: open.participants.sorted())
        watch(name, for: Self.doubtPause, at: decision.now)
        decision.emit(.queryParticipants(doubtful))
    }

    /// Handles a participant's response to ``TransactionEffect/queryParticipants(_:)``.
    package func participantResponded(
        _ doubtful: DoubtfulTransaction, isOpen: Bool, in participant: RaftGroupID, _ decision: inout TransactionDecision
    ) {
        let name = doubtful.name
        guard let known = image.transactions[name], known.serial + 1 == doubtful.number, let open = next[name], !open.isSure,
            known.phase != .ongoing, known.endedAs == nil
        else { return }
        guard !isOpen else { return abortLate(name, known, &decision) }
        next[name]?.participants.remove(participant)
        if next[name]?.participants.isEmpty ?? false { next[name] = nil }
    }
}
