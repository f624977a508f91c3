import Environment

/// Measures how fast each session finishes records, so that a fetch acquires no more than its worker finishes within the lock.
///
/// The aim lies halfway between the worker's quickest acknowledgement and the end of the lock. A worker that needs the same time for any
/// number of records therefore gets more with each fetch.
struct WorkerPaces {
    private struct Pace {
        /// The start of the measurement.
        var since: Instant
        var finished = 0
        /// The part of `finished` that was not released. A release can be much quicker than the job, as during an outage.
        var processed = 0
        var quickest: Duration?
        var limit: Int
        /// The limit that earlier measurements have found. It is not lowered while the worker is in time.
        var previous = 0
        /// Only an expired lock lowers this.
        var floor = WorkerPaces.cautiousLimit
        /// A lock has expired, and the measurement goes on until the worker acknowledges.
        var isLate = false
        /// Whether the worker has acknowledged a record.
        var isKnown = false

        mutating func restart(at now: Instant) {
            since = now
            finished = 0
            processed = 0
            previous = isKnown ? limit : 0
        }
    }

    /// Holds for every client. One that could renew its locks or set a strict limit does neither by default.
    private static let firstLimit = 32
    private static let cautiousLimit = 4
    /// A few quick records say little about many.
    private static let growthMax = 8
    private static let unlimited = Int(Int32.max)

    private var paces: [UInt64: Pace] = [:]
    /// Once a lock has expired, the jobs may be slow, and each new worker would run its whole first poll twice.
    private var hasSeenExpiry = false

    var byteCount: Int { paces.count * 104 }

    /// Ignores how fast earlier sessions were, because they may have run another program.
    private var startingLimit: Int { hasSeenExpiry ? Self.cautiousLimit : Self.firstLimit }

    /// How many records one fetch may acquire.
    func limit(of session: UInt64) -> Int { paces[session]?.limit ?? startingLimit }

    /// Call it when a session that holds no records acquires some.
    mutating func begin(_ session: UInt64, at now: Instant) {
        var pace = paces[session] ?? Pace(since: now, limit: startingLimit)
        guard !pace.isLate else { return }
        pace.restart(at: now)
        paces[session] = pace
    }

    /// Acknowledgements that come too late count too, because they show the worker's speed.
    mutating func note(_ acknowledgements: [RecordAcknowledgement], by session: UInt64, lockDuration: Duration, at now: Instant) {
        guard var pace = paces[session] else { return }
        var count = 0
        for acknowledgement in acknowledgements {
            let length = Int(min(acknowledgement.offsets.length, Int64(Self.unlimited)))
            switch acknowledgement.kind {
            case .accept, .reject:
                count += length
                pace.processed = min(pace.processed + length, Self.unlimited)
            case .release: count += length
            // A worker that renews its locks is never too slow.
            case .renew:
                pace.limit = Self.unlimited
                pace.floor = Self.unlimited
            case .gap, .undelivered: break
            }
        }
        if count > 0 { Self.measure(count, in: &pace, lockDuration: lockDuration, at: now) }
        paces[session] = pace
    }

    private static func measure(_ count: Int, in pace: inout Pace, lockDuration: Duration, at now: Instant) {
        let elapsed = max(now - pace.since, .milliseconds(1))
        if elapsed < lockDuration { pace.quickest = min(pace.quickest ?? elapsed, elapsed) }
        pace.finished = min(pace.finished + count, unlimited)
        pace.isLate = false
        pace.isKnown = true
        let aim = (min(pace.quickest ?? .zero, lockDuration) + lockDuration) / 2
        let estimate = Double(pace.finished) * (aim / elapsed)
        let ceiling = max(pace.limit, pace.finished, pace.processed * growthMax)
        pace.limit = max(pace.floor, elapsed <= aim ? pace.previous : 0, Int(min(estimate, Double(ceiling))))
        if elapsed > lockDuration { pace.restart(at: now) }
    }

    /// The worker's speed is unknown until it acknowledges, so it gets single records.
    mutating func noteExpiry(of session: UInt64) {
        guard var pace = paces[session] else { return }
        pace.limit = 1
        pace.previous = 1
        pace.floor = 1
        pace.isLate = true
        paces[session] = pace
        hasSeenExpiry = true
    }

    mutating func remove(_ session: UInt64) { paces[session] = nil }
}
