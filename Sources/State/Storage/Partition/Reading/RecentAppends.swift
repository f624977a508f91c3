import Environment

/// Knows which records were appended in the last minute. Consumers at the end of the log read those without verification: they have not
/// been on the disk long enough to be damaged there.
struct RecentAppends {
    /// The records from this offset on were appended at this time or later.
    private typealias Mark = (offset: Int64, time: Instant)

    private var older: Mark?
    private var newer: Mark?

    private static let ageMax: Duration = .seconds(60)
    private static let markInterval = ageMax / 2

    /// The log ends at `offset`, and is about to grow.
    mutating func note(_ offset: Int64, at now: Instant) {
        if let newer, now - newer.time < Self.markInterval { return }
        older = newer
        newer = (offset, now)
    }

    /// The first recent offset; `Int64.max` if there is none.
    func first(at now: Instant) -> Int64 {
        if let older, now - older.time < Self.ageMax { return older.offset }
        if let newer, now - newer.time < Self.ageMax { return newer.offset }
        return .max
    }
}
