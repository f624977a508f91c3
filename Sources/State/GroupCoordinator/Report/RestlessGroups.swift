/// Keeps a group that rebalances without pause from filling the log. Times are milliseconds since the epoch.
///
/// It counts only logged rebalances, so ``RebalanceLog`` bounds the number of its entries.
struct RestlessGroups {
    private struct Entry {
        var lines = 0
        var end: Int64
    }

    private static let linesMax = 10
    private static let window: Int64 = 10_000
    private static let silence: Int64 = 600_000

    private var entries: [String: Entry] = [:]

    func isSilenced(_ group: String, at now: Int64) -> Bool {
        entries[Self.key(group)].map { $0.lines >= Self.linesMax && now < $0.end } ?? false
    }

    /// Counts a line about the group.
    /// - Returns: what to append to it.
    mutating func noteLine(about group: String, at now: Int64) -> String {
        entries = entries.filter { now < $0.value.end }
        var entry = entries[Self.key(group)] ?? Entry(end: now.saturatingAdd(Self.window))
        defer { entries[Self.key(group)] = entry }
        entry.lines += 1
        guard entry.lines == Self.linesMax else { return "" }
        entry.end = now.saturatingAdd(Self.silence)
        return "; it rebalances without pause, so its rebalances of the next \(Self.silence / 60_000) minutes are not logged"
    }

    private static func key(_ group: String) -> String { String(group.unicodeScalars.prefix(256)) }
}
