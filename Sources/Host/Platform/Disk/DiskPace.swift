import Environment

/// Decides when background work may use the disk. It needs no figure for the disk's speed: the pace follows the node's own load.
///
/// Each piece of work delays the start of the next by its cost. Work that takes longer than its cost, as on a saturated disk, never waits.
struct DiskPace: Sendable {
    enum Work {
        /// - Parameter backlog: the checkpoints that wait after this one.
        case checkpoint(backlog: Int)
        case write(bytes: Int)
    }

    /// What is left of the cost of the work that has begun.
    private var debt = Duration.zero
    private var updatedAt = Instant.origin
    /// Until then, the journal counts as in use.
    private var activeUntil = Instant.origin
    /// Until then, the disk counts as one on which background work can delay the journal.
    private var limitedUntil = Instant.origin
    private var isStopped = false

    /// The part of a file to write back after an append: the steps that the append has completed.
    /// - Parameter seed: shifts the steps, so that files which grow at the same rate do not complete theirs together.
    static func completedSteps(by append: Range<Int64>, seed: UInt64) -> Range<Int64> {
        let step: Int64 = 512 << 10
        let alignment: Int64 = 4 << 10
        let shift = Int64(seed % UInt64(step / alignment)) * alignment
        func boundary(before position: Int64) -> Int64 { max(0, position - (position + shift) % step) }
        return boundary(before: append.lowerBound)..<boundary(before: append.upperBound)
    }

    /// - Parameter bytes: what the journal has written since its last sync. They pay debt, so that the pace rises with the load.
    mutating func noteJournalSync(bytes: Int, took duration: Duration, at now: Instant) {
        debt = max(.zero, debt - Self.cost(of: .write(bytes: bytes)))
        activeUntil = now + .milliseconds(100)
        if duration >= .milliseconds(10) { limitedUntil = now + .seconds(60) }
    }

    /// Lets all further work begin at once.
    mutating func stop() { isStopped = true }

    /// - Returns: nil if the work begins now; otherwise the time after which to ask again.
    mutating func begin(_ work: Work, waitingSince: Instant, at now: Instant) -> Duration? {
        debt = max(.zero, debt - (now - updatedAt))
        updatedAt = now
        let cost = Self.cost(of: work)
        guard !isStopped, cost > .zero, now < activeUntil else { return nil }
        // Checkpoints keep up with any load through their backlog. Compaction has none to go by, so a fast disk must not pace it.
        if case .write = work, now >= limitedUntil { return nil }
        // Waiting threads have no order, so the wait needs a limit.
        guard debt == .zero || now - waitingSince >= .milliseconds(250) else { return min(debt, .milliseconds(5)) }
        debt = cost
        return nil
    }

    private static func cost(of work: Work) -> Duration {
        switch work {
        // The pauses shrink as the backlog grows, so together they delay no job by more than about a second.
        case .checkpoint(let backlog): .milliseconds(25) * max(0, 80 - backlog) / 80
        // 40 MB/s.
        case .write(let bytes): .nanoseconds(25 * bytes)
        }
    }
}
