import Environment

/// Rate-limits repeated log lines: a line is logged when it is new, and then at most once a minute with a repeat count.
struct RepeatedLines {
    private static let interval: Duration = .seconds(60)
    private static let linesMax = 1000

    private var seen: [String: (told: Instant, since: Int)] = [:]

    /// - Parameter key: identifies equal lines.
    /// - Returns: how many equal lines were suppressed before this one; nil if this one is suppressed too.
    mutating func pass(_ key: String, at now: Instant) -> Int? {
        if let (told, since) = seen[key] {
            guard now - told >= Self.interval else {
                seen[key] = (told, since + 1)
                return nil
            }
            seen[key] = (now, 0)
            return since
        }
        // Bound the memory, at the cost of repeating some lines.
        if seen.count >= Self.linesMax { seen.removeAll() }
        seen[key] = (now, 0)
        return 0
    }
}
