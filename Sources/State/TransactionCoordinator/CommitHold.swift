import Coordination
import Environment
import KafkaProtocol

/// Postpones a shard's commits while the controller takes a recovery point for tiered storage. Aborts and writes go on.
///
/// Once the earlier commits have all their markers, every transaction is committed in all of its participants or in none. The hold is
/// leader-only state, and ends by itself if the controller does not release it.
package final class CommitHold {
    private typealias Parked = (perform: (Transactions, inout TransactionDecision) -> Void, fail: (CoordinatorError) -> Void)

    private var attempt: UInt64?
    /// When the hold ends at the latest; nil if commits are not held.
    private(set) var deadline: Instant?
    private var parked: [Parked] = []
    /// Unowned, because the coordinator owns the hold.
    private unowned let transactions: Transactions

    /// The longest that a commit is postponed. A hold normally lasts for a few round trips between the nodes.
    private static let holdMax: Duration = .seconds(2)

    init(_ transactions: Transactions) { self.transactions = transactions }

    /// Begins to hold commits, unless this attempt has done so before.
    /// - Returns: the number of commits whose markers are not all written. Nil if the attempt's hold has ended, or if a commit has waited
    ///   so long for its markers that holding the others would be in vain.
    package func hold(for attempt: UInt64, _ decision: inout TransactionDecision) -> Int? {
        let committing = transactions.open.inOrder.compactMap { transactions.image.transactions[$0.name] }.filter {
            $0.phase == .committing
        }
        let oldest = decision.wallTime.milliseconds - Self.holdMax.components.seconds * 1000
        guard !committing.contains(where: { $0.changedAt.milliseconds < oldest }) else { return nil }
        if attempt != self.attempt {
            self.attempt = attempt
            deadline = deadline ?? decision.now + Self.holdMax
        }
        return deadline == nil ? nil : committing.count
    }

    /// Resumes the commits.
    /// - Returns: whether they were held without a break since the attempt's first ``hold(for:_:)``.
    package func release(for attempt: UInt64, _ decision: inout TransactionDecision) -> Bool {
        guard attempt == self.attempt, deadline != nil else { return false }
        resume(&decision)
        return true
    }

    /// Parks a commit if commits are held. `perform` runs when the hold ends, and must respond through `reply`.
    /// - Returns: whether the commit was parked.
    func parks(reply: @escaping Reply<ProducerResult>, perform: @escaping (Transactions, inout TransactionDecision) -> Void) -> Bool {
        guard deadline != nil else { return false }
        parked.append((perform, { reply(.failure($0)) }))
        return true
    }

    func timePassed(_ decision: inout TransactionDecision) {
        if let deadline, deadline <= decision.now { resume(&decision) }
    }

    func resign(_ error: CoordinatorError) {
        for commit in end() { commit.fail(error) }
    }

    private func resume(_ decision: inout TransactionDecision) {
        for commit in end() { commit.perform(transactions, &decision) }
    }

    private func end() -> [Parked] {
        defer {
            deadline = nil
            parked = []
        }
        return parked
    }
}
