import Environment

/// Records the transactions of a simulation, their records, and whether they committed. Determines what consumers may and must see.
final class TransactionHistory {
    struct Transaction: Hashable {
        var client: Int
        var number: UInt64
    }

    /// The shared progress of the clients in one consume-transform-produce loop. Each number becomes one record in every partition.
    final class Loop {
        let name: String
        /// Numbers below this may be committed, because a client has requested their commit.
        var asked = 0
        /// The group's committed offset, as far as the clients know.
        var end = 0

        init(name: String) { self.name = name }

        func record(_ number: Int, in group: RaftGroupID) -> String { "\(name).\(number).\(group)" }
    }

    private(set) var loops: [Loop] = []
    private var commits: [Transaction: Bool] = [:]
    /// Transactions whose commit has been requested. An entry in `commits` takes precedence.
    private var asked: Set<Transaction> = []
    private var acknowledged: [RaftGroupID: [(record: String, transaction: Transaction)]] = [:]

    func addLoop() -> Loop {
        let loop = Loop(name: "loop-\(loops.count)")
        loops.append(loop)
        return loop
    }

    /// Records a commit or abort. Call this before any other party can observe the decision.
    func decided(_ transaction: Transaction, commits: Bool) { self.commits[transaction] = commits }

    func commitAsked(_ transaction: Transaction) { asked.insert(transaction) }

    func acknowledged(_ records: [String], of transaction: Transaction, in group: RaftGroupID) {
        acknowledged[group, default: []] += records.map { ($0, transaction) }
    }

    /// Whether a consumer may see this record, whose text identifies its transaction. The final check requires exactly the committed
    /// records.
    func mayBeCommitted(_ record: String) -> Bool {
        let parts = record.split(separator: ".")
        guard parts.count == 3, let number = UInt64(parts[1]) else { return false }
        if let loop = loops.first(where: { $0.name == parts[0] }) { return number < loop.asked }
        guard let client = Int(parts[0]) else { return false }
        let transaction = Transaction(client: client, number: number)
        return commits[transaction] ?? asked.contains(transaction)
    }

    /// The records that a consumer must have at the end of a run if it read the partition from the start. Sorted.
    func committedRecords(in group: RaftGroupID) -> [String] {
        let written = (acknowledged[group] ?? []).filter { commits[$0.transaction] ?? false }.map(\.record)
        return (written + loops.flatMap { loop in (0..<loop.end).map { loop.record($0, in: group) } }).sorted()
    }
}
