import Environment

/// Builds one log line for each rebalance, when its generation is formed. Lines are rate-limited, and skipped ones are counted.
struct RebalanceLog {
    private static let linesPerSecond = 10
    private static let nameBytesMax = 256

    private var second: Int64 = 0
    private var told = 0
    private var untold = 0

    /// - Returns: the line to log; nil if the rate limit is reached.
    mutating func line(_ group: String, _ fact: RebalanceFact) -> String? {
        let now = fact.begunAt.milliseconds.saturatingAdd(fact.joinMilliseconds) / 1000
        if now != second { (second, told) = (now, 0) }
        guard told < Self.linesPerSecond else {
            untold += 1
            return nil
        }
        told += 1
        defer { untold = 0 }
        // The cause has the same name as in `martlet groups explain --output json`, which shows the full history.
        let cause = fact.causes.first.map {
            " after \($0.kind)\($0.member.isEmpty ? "" : " \($0.member.prefix(bytesMax: Self.nameBytesMax))")"
        }
        let group = group.prefix(bytesMax: Self.nameBytesMax)
        let others = untold > 0 ? "; \(untold) earlier rebalances were not logged" : ""
        return
            "group \(group) rebalanced\(cause ?? ""): generation \(fact.generation), \(fact.members) members, \(fact.joinMilliseconds) ms\(others)"
    }
}
