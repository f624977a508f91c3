public import Coordination
public import Environment
import KafkaProtocol

/// The next transaction of a producer as only the leader knows it: those who were carried over take part in it without a record.
struct NextTransaction {
    var participants: Set<RaftGroupID>
    var startedAt: WallTime
    /// False: the node that led before may have let it begin, or not. Whoever was carried over is taken for a participant until that is known.
    var isSure = true
}

/// What has to wait until everybody has written the outcome of the last transaction.
struct WaitingForOutcome {
    /// Its client is told to come again then.
    var until: Instant
    var perform: (Transactions, inout TransactionDecision) -> Void
    var refuse: (inout TransactionDecision) -> Void
    var fail: (CoordinatorError) -> Void
}

extension Transactions {
    /// Clients that are told to come again wait for longer than most outcomes take.
    private static let outcomeWaitMax: Duration = .seconds(1)
    /// What a former leader has let begin reaches its participants within half of that, or never.
    private static let doubtMin: Duration = .seconds(4)
    /// Between two questions about the same.
    private static let doubtPause: Duration = .seconds(1)

    /// Whether the producer has a transaction without an outcome, as far as is known.
    func isOpen(_ name: String, _ transaction: TransactionImage) -> Bool { transaction.phase == .ongoing || next[name] != nil }

    /// - Parameter perform: answers by `reply`.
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

    /// The outcome that these have waited for is written.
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

    // MARK: - After a change of leaders

    /// The node that led before may have let a transaction begin that the log does not tell of.
    func doubt(_ name: String, _ transaction: TransactionImage, at now: Instant) {
        guard transaction.phase != .ongoing, !transaction.carried.isEmpty else { return }
        next[name] = NextTransaction(participants: transaction.carried, startedAt: transaction.changedAt, isSure: false)
        watch(name, for: max(Self.doubtMin, .milliseconds(Int64(transaction.timeoutMilliseconds))), at: now)
    }

    /// Its time is over, if it has begun at all: that is asked of those who would have records of it.
    func resolve(_ name: String, _ transaction: TransactionImage, _ open: NextTransaction, _ decision: inout TransactionDecision) {
        let doubtful = DoubtfulTransaction(
            name: name, number: transaction.serial + 1, producerID: transaction.producer.id, participants: open.participants.sorted())
        watch(name, for: Self.doubtPause, at: decision.now)
        decision.emit(.queryParticipants(doubtful))
    }

    /// Takes a participant's response to ``TransactionEffect/queryParticipants(_:)``.
    public func participantResponded(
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
