import Environment

/// Rate-limits the warnings about slow journal syncs: the first is logged at once, and then at most one a minute.
struct SlowSyncs {
    private static let interval: Duration = .seconds(60)

    private var next = Instant.origin
    private var count = 0
    private var longest = Duration.zero

    /// - Returns: what to log now.
    mutating func note(_ took: Duration, at now: Instant) -> String? {
        count += 1
        longest = max(longest, took)
        guard now >= next else { return nil }
        defer { (next, count, longest) = (now + Self.interval, 0, .zero) }
        let before = count > 1 ? "; \(count) slow syncs since the last such message, the longest \(longest.milliseconds) ms" : ""
        // [slow_sync] A slow sync of the journal delayed all writes. Remedy: Look for other programs that use the disk.
        // `martlet_journal_sync_duration_seconds` shows how often it happens.
        return "the disk took \(took.milliseconds) ms to sync the journal, which delayed writes\(before) [slow_sync]"
    }
}
