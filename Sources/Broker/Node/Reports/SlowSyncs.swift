import Environment

/// Words the warnings about slow journal syncs: the first is logged at once, and then at most one a minute.
struct SlowSyncs {
    private let limiter = LogLimiter<AllLines>(per: .seconds(60))
    private var longest = Duration.zero

    /// - Returns: what to log now.
    mutating func note(_ took: Duration, at now: Instant) -> String? {
        longest = max(longest, took)
        guard let omitted = limiter.admit(at: now)?.omitted else { return nil }
        defer { longest = .zero }
        let before = omitted > 0 ? "; \(omitted + 1) slow syncs since the last such message, the longest \(longest.milliseconds) ms" : ""
        // [slow_sync] A slow sync of the journal delayed all writes. Remedy: Check whether the load or other programs saturate the disk.
        // `martlet_journal_sync_duration_seconds` shows how often it happens.
        return "the disk took \(took.milliseconds) ms to sync the journal, which delayed writes\(before) [slow_sync]"
    }
}
