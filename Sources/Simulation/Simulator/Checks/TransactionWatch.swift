import Environment
import Raft
import TransactionCoordinator

/// A response to DescribeTransactions, with the coordinator's term and time of day.
struct ObservedTransaction: Sendable {
    var transaction: TransactionImage?
    var term: Term
    var time: WallTime
}

/// Checks what coordinators say about one transaction whose records were acknowledged.
struct TransactionWatch {
    /// A coordinator may respond once before it runs its timers. This many overdue responses in a row, with pauses between, are a failure.
    private static let overdueMax = 3
    static let pollPause: Int64 = 200_000_000

    let name: String
    /// See ``OpenTransaction/number``.
    let number: UInt64
    let participant: RaftGroupID
    /// ``SimulatedWorld/wallJumps`` before the transaction began.
    let wallJumps: [Int64]
    private var first: ObservedTransaction?
    private var overdue: (term: Term, count: Int)?

    init(name: String, number: UInt64, participant: RaftGroupID, wallJumps: [Int64]) {
        self.name = name
        self.number = number
        self.participant = participant
        self.wallJumps = wallJumps
    }

    /// The producer has not ended the transaction. It must be visible until it times out, and must time out on schedule.
    /// - Returns: whether it is still open.
    mutating func checkOpen(_ description: ObservedTransaction, _ world: SimulatedWorld) throws(SimulationFailure) -> Bool {
        guard let shown = description.transaction else { throw failure("is unknown to its coordinator") }
        guard shown.serial < number else { return false }
        guard shown.phase == .ongoing, shown.participants.contains(participant), let start = shown.startedAt else {
            throw failure("is open, but its coordinator describes it as \(shown.phase)")
        }
        let first = first ?? description
        self.first = first
        guard start == first.transaction?.startedAt else { throw failure("has changed its start time") }
        if description.term != first.term { world.saw(.transactionOutlivedCoordinator) }

        let late = description.time.milliseconds - start.milliseconds - Int64(shown.timeoutMilliseconds)
        // A timer does not follow a clock that is set. At the last epoch the abort must wait for a new producer id.
        guard late > 0, world.wallJumps == wallJumps, shown.producer.epoch < .max - 1 else { return true }
        let count = overdue.map { $0.term == description.term ? $0.count + 1 : 1 } ?? 1
        overdue = (description.term, count)
        guard count < Self.overdueMax else { throw failure("is still open \(late) ms after its timeout") }
        return true
    }

    /// The coordinator has acknowledged the commit, or has rejected it.
    func checkEnded(_ description: ObservedTransaction, isCommitted: Bool) throws(SimulationFailure) {
        let reported = isCommitted ? "acknowledged" : "rejected"
        guard let shown = description.transaction, shown.serial >= number else {
            throw failure("is still open, although its commit was \(reported)")
        }
        let contradictions: [TransactionImage.Phase] = isCommitted ? [.aborting, .aborted] : [.committing, .committed]
        if contradictions.contains(shown.phase) { throw failure("is \(shown.phase), although its commit was \(reported)") }
    }

    private func failure(_ what: String) -> SimulationFailure { SimulationFailure(.safety, "transaction \(number) of \(name) \(what)") }
}

extension SimulatedWorld {
    /// How far the time of day of each node has been set, and how far the node corrects it. It changes when a node's time jumps.
    var wallJumps: [Int64] { nodes.flatMap { [$0.clock.wallJump, $0.wallTime.milliseconds - $0.clock.wallTime.milliseconds] } }
}
