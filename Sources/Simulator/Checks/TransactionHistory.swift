import Environment

/// What became of the transactions of a simulation, and of their records: what readers may and must see.
final class TransactionHistory {
    struct Transaction: Hashable {
        var client: Int
        var number: UInt64
    }

    /// What programs that read, change and write have come to together. Each number is a record in every partition.
    final class Loop {
        let name: String
        /// Numbers below it may be committed: somebody has asked for that.
        var asked = 0
        /// How far their group is, as they know.
        var end = 0

        init(name: String) { self.name = name }

        func record(_ number: Int, in group: RaftGroupID) -> String { "\(name).\(number).\(group)" }
    }

    private(set) var loops: [Loop] = []
    private var commits: [Transaction: Bool] = [:]
    /// Their clients have asked for the commit, and have no answer yet.
    private var asked: Set<Transaction> = []
    private var acknowledged: [RaftGroupID: [(record: String, transaction: Transaction)]] = [:]

    func addLoop() -> Loop {
        let loop = Loop(name: "loop-\(loops.count)")
        loops.append(loop)
        return loop
    }

    /// Told before anybody else hears of it.
    func decided(_ transaction: Transaction, commits: Bool) { self.commits[transaction] = commits }

    func commitAsked(_ transaction: Transaction) { asked.insert(transaction) }

    func acknowledged(_ records: [String], of transaction: Transaction, in group: RaftGroupID) {
        acknowledged[group, default: []] += records.map { ($0, transaction) }
    }

    /// Whether a reader may be given a record, which names its transaction. In the end it must have those that are committed and no others.
    func mayBeCommitted(_ record: String) -> Bool {
        let parts = record.split(separator: ".")
        guard parts.count == 3, let number = UInt64(parts[1]) else { return false }
        if let loop = loops.first(where: { $0.name == parts[0] }) { return number < loop.asked }
        guard let client = Int(parts[0]) else { return false }
        let transaction = Transaction(client: client, number: number)
        return commits[transaction] ?? asked.contains(transaction)
    }

    /// What everybody reads in the end who reads a partition from its start, sorted.
    func committedRecords(in group: RaftGroupID) -> [String] {
        let written = (acknowledged[group] ?? []).filter { commits[$0.transaction] ?? false }.map(\.record)
        return (written + loops.flatMap { loop in (0..<loop.end).map { loop.record($0, in: group) } }).sorted()
    }
}
