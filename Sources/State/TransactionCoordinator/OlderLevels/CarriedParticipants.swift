import Coordination
package import Environment
import KafkaProtocol

/// Leader-only state of the participants that joined a transaction without a log record, because they took part in the previous one. Only
/// a transaction that ended at feature levels 7 to 9 leaves such participants.
final class CarriedParticipants {
    private struct NextTransaction {
        var participants: Set<RaftGroupID>
        var startedAt: WallTime
        /// False if it is unknown whether the transaction began under the previous leader. Until that is resolved, all carried-over Raft
        /// groups count as participants.
        var isSure = true
    }

    /// Records of a transaction that a previous leader admitted reach their participants within half of this time, or never.
    private static let doubtMin: Duration = .seconds(4)
    /// The interval between queries about the same transaction in doubt.
    private static let doubtPause: Duration = .seconds(1)

    private unowned let transactions: Transactions
    private var next = NameTable<NextTransaction>()

    init(_ transactions: Transactions) { self.transactions = transactions }

    /// The transactional ids whose transactions have begun, or may have, with carried-over participants.
    var names: [String] { next.inOrder.map(\.name) }

    func mayHaveBegun(_ name: String) -> Bool { next[name] != nil }

    func hasBegun(_ name: String) -> Bool { next[name]?.isSure ?? false }

    func isInDoubt(_ name: String) -> Bool { next[name]?.isSure == false }

    func participants(of name: String) -> Set<RaftGroupID> { next[name]?.participants ?? [] }

    /// The transaction as clients see it, including the participants that the log does not have.
    func shown(_ name: String, _ transaction: TransactionImage) -> TransactionImage {
        guard let next = next[name], next.isSure else { return transaction }
        var shown = transaction
        shown.participants = transactions.participants(of: name, transaction)
        if transaction.phase != .ongoing {
            shown.phase = .ongoing
            shown.startedAt = next.startedAt
        }
        return shown
    }

    // MARK: - Joining and ending

    private func add(_ participants: Set<RaftGroupID>, to name: String, at time: WallTime) {
        guard !participants.isEmpty else { return }
        next[name, default: NextTransaction(participants: [], startedAt: time)].participants.formUnion(participants)
        noteBegun(name)
    }

    func noteBegun(_ name: String) { next[name]?.isSure = true }

    /// Call before a commit or abort is logged, so that the carried-over participants get their markers.
    func end(_ name: String, _ known: TransactionImage, _ decision: inout TransactionDecision) {
        defer { forget(name) }
        guard mayHaveBegun(name) else { return }
        let unlogged = transactions.participants(of: name, known).subtracting(known.participants)
        if !unlogged.isEmpty { transactions.log(.joined(unlogged.sorted()), of: name, in: &decision) }
    }

    func forget(_ name: String) { next[name] = nil }

    func forgetAll() { next = NameTable() }

    // MARK: - After a leader change

    /// Carried-over participants may have joined under the previous leader. Unless the log shows that the transaction has begun, it is in
    /// doubt.
    func inherit(_ name: String, _ transaction: TransactionImage, at now: Instant) {
        if transaction.phase == .ongoing {
            add(transaction.carried.subtracting(transaction.participants), to: name, at: transaction.startedAt ?? transaction.changedAt)
        } else if !transaction.carried.isEmpty {
            next[name] = NextTransaction(participants: transaction.carried, startedAt: transaction.changedAt, isSure: false)
            transactions.watch(name, for: max(Self.doubtMin, .milliseconds(Int64(transaction.timeoutMilliseconds))), at: now)
        }
    }

    /// A transaction in doubt has timed out, if it began at all. Queries the participants that would have its records.
    func resolve(_ name: String, _ transaction: TransactionImage, _ decision: inout TransactionDecision) {
        let doubtful = DoubtfulTransaction(
            name: name, number: transaction.serial + 1, producerID: transaction.producer.id, participants: participants(of: name).sorted())
        transactions.watch(name, for: Self.doubtPause, at: decision.now)
        decision.emit(.queryParticipants(doubtful))
    }

    fileprivate func remove(_ participant: RaftGroupID, from name: String) {
        next[name]?.participants.remove(participant)
        if participants(of: name).isEmpty { forget(name) }
    }
}

/// A transaction that may have begun under the previous coordinator. Its producer has sent no request since.
package struct DoubtfulTransaction: Equatable, Sendable {
    package var name: String
    /// See ``OpenTransaction/number``.
    package var number: UInt64
    package var producerID: Int64
    package var participants: [RaftGroupID]
}

extension Transactions {
    /// Handles a participant's response to ``TransactionEffect/queryParticipants(_:)``.
    package func participantResponded(
        _ doubtful: DoubtfulTransaction, isOpen: Bool, in participant: RaftGroupID, _ decision: inout TransactionDecision
    ) {
        let name = doubtful.name
        guard let known = image.transactions[name], known.serial + 1 == doubtful.number, carried.isInDoubt(name), !known.isOpen else {
            return
        }
        if isOpen { abortLate(name, known, &decision) } else { carried.remove(participant, from: name) }
    }
}
