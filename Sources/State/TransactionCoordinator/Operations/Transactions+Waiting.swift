import Coordination
import Environment
import KafkaProtocol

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

    /// Parks a request until the previous transaction's markers are written. `perform` then runs, and must respond through `reply`.
    func afterOutcome<Value>(
        of name: String, reply: @escaping Reply<Result<Value, ErrorCode>>, _ decision: TransactionDecision,
        perform: @escaping (Transactions, inout TransactionDecision) -> Void
    ) {
        waiting[name, default: []].append(
            WaitingForOutcome(until: decision.now + Self.outcomeWaitMax, perform: perform) { decision in
                decision.respond(reply, .failure(.concurrentTransactions))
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
}
