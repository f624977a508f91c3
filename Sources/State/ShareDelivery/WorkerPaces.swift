import Environment

/// Measures how fast each session finishes records, so that a fetch acquires no more than its worker finishes in half the lock's duration.
struct WorkerPaces {
    private struct Pace {
        /// The start of the measurement. The session has held records ever since.
        var since: Instant
        var finished = 0
        var limit = WorkerPaces.firstLimit
        /// A worker that processes its records in parallel gains nothing from fewer, so only an expired lock lowers this.
        var floor = WorkerPaces.firstLimit
    }

    /// For a session that has finished nothing yet.
    static let firstLimit = 32
    /// A few quick records say little about many.
    private static let growthMax = 8

    private var paces: [UInt64: Pace] = [:]

    var byteCount: Int { paces.count * 64 }

    /// How many records one fetch may acquire.
    func limit(of session: UInt64) -> Int { paces[session]?.limit ?? Self.firstLimit }

    /// Call it when a session that holds no records acquires some.
    mutating func begin(_ session: UInt64, at now: Instant) {
        var pace = paces[session] ?? Pace(since: now)
        (pace.since, pace.finished) = (now, 0)
        paces[session] = pace
    }

    mutating func noteFinished(_ count: Int, by session: UInt64, lockDuration: Duration, at now: Instant) {
        guard count > 0, var pace = paces[session] else { return }
        pace.finished += count
        let elapsed = max(now - pace.since, .milliseconds(1))
        let estimate = Double(pace.finished) * (lockDuration / elapsed) / 2
        let ceiling = max(pace.limit, pace.finished * Self.growthMax)
        pace.limit = max(pace.floor, Int(min(estimate, Double(ceiling))))
        if elapsed > lockDuration { (pace.since, pace.finished) = (now, 0) }
        paces[session] = pace
    }

    /// The worker's speed is unknown then, so a single record measures it again.
    mutating func noteExpiry(of session: UInt64) {
        paces[session]?.limit = 1
        paces[session]?.floor = 1
    }

    mutating func remove(_ session: UInt64) { paces[session] = nil }
}
