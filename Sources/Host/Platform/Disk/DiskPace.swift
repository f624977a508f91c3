import Environment
import Glibc

/// Decides when background work may use the disk. It needs no figure for the disk's speed: the pace follows the node's own load.
///
/// Each piece of work delays the start of the next by its cost. Work that takes longer than its cost, as on a saturated disk, never waits.
struct DiskPace: Sendable {
    enum Work {
        /// - Parameter backlog: the sets of checkpoints that wait after this one.
        case checkpoint(backlog: Int)
        case write(bytes: Int)
    }

    /// What background work writes at a time. A volume of 125 MB/s needs 2 ms for it, and counts it as one operation.
    static let stepBytes = 256 << 10
    /// The bytes per second that background work gets on any disk. It gets more beside a journal that writes more.
    private static let rateMin = 40e6
    private static let readBytesRange = Double(64 << 10)...Double(8 << 20)
    /// A volume with unused credit seems fast, until a read has used it up.
    private static let briefReadBytesMax = Double(2 << 20)
    /// How long a read should occupy the disk. It is also the longest pause after one.
    static let readTime: Duration = .microseconds(1500)
    /// How long a read waits for the journal's sync to end.
    static let syncWaitMax: Duration = .milliseconds(4)
    private static let delayMax: Duration = .milliseconds(30)
    /// Between two sets of checkpoints. A full set takes about 100 operations on ext4.
    private static let checkpointPause: Duration = .milliseconds(70)
    /// The pause also ends when the journal has written this much, so that checkpoints keep up on a fast disk.
    private static let checkpointPauseBytes = 2 << 20

    private var checkpointedAt: Instant?
    private var bytesSinceCheckpoint = 0
    /// What the next read from the disk fetches.
    private var readBytes = stepBytes
    /// Synced by the journal since the last read from the disk began.
    private var journalBytes = 0
    /// What is left of the cost of the writes that have begun.
    private var debt = Duration.zero
    private var updatedAt = Instant.origin
    private var syncedAt: Instant?
    /// When a sync last showed that the disk can be quick. Pauses gain nothing on one that is always slow or saturated.
    private var quickAt: Instant?
    /// The time of slow syncs, less a hundredth of all time: rarer ones do not reach the p99.
    private var delay = Duration.zero
    /// The time of paced reads, less the time between them.
    private var readingTime = Duration.zero
    private var readAt = Instant.origin
    private var readsUnpacedUntil = Instant.origin
    /// When the journal was last delayed.
    private var delayedAt: Instant?
    private var isStopped = false

    /// - Parameter bytes: what the journal has written since its last sync. They pay debt, so that the pace rises with the load.
    mutating func noteJournalSync(bytes: Int, took duration: Duration, at now: Instant) {
        debt = max(.zero, debt - .seconds(Double(bytes) / Self.rateMin))
        bytesSinceCheckpoint &+= bytes
        journalBytes &+= bytes
        delay = max(.zero, delay - (now - (syncedAt ?? now)) / 100)
        syncedAt = now
        if duration < .milliseconds(5) { quickAt = now }
        guard duration >= .milliseconds(10), let quickAt, now - quickAt < .seconds(5) else { return }
        delay = min(delay + duration, Self.delayMax)
        if delay == Self.delayMax { delayedAt = now }
    }

    /// The bytes per second for background writes. A delay of the journal resets the rate, and it then doubles every 4 s.
    /// - Returns: nil if neither reads nor writes need a pace.
    func rate(at now: Instant) -> Double? {
        // A delayed sync reports nothing until it ends, so a short silence is not an idle journal.
        guard hasSynced(within: .seconds(1), at: now), let delayedAt, now - delayedAt < .seconds(60) else { return nil }
        return Self.rateMin * exp2((now - delayedAt) / .seconds(4))
    }

    func pacesReads(at now: Instant) -> Bool { now >= readsUnpacedUntil && rate(at: now) != nil }

    /// - Returns: the bytes to fetch.
    mutating func beginRead() -> Int {
        journalBytes = 0
        return readBytes
    }

    /// Sizes the next read so that a sync waits only briefly for it. On a disk that seeks or is saturated, even a small read takes long,
    /// so reads grow until they get their share. That exceeds what the journal writes, or a consumer could never catch up.
    /// - Parameter total: includes the pauses before and after the read.
    mutating func endRead(took duration: Duration, total: Duration, at now: Instant) {
        readingTime = max(.zero, readingTime - max(.zero, now - readAt - total)) + total
        readAt = now
        // No share suffices for every number of consumers. Those that stay behind get the whole disk for nine tenths of the time.
        if readingTime >= .seconds(60) { readsUnpacedUntil = now + .seconds(540) }
        let brief = min(Self.briefReadBytesMax, Double(readBytes) * (Self.readTime / max(duration, .microseconds(1))))
        let share = max(Self.rateMin * (total / .seconds(1)), 1.5 * Double(journalBytes))
        let wanted = min(max(brief, share), 1.25 * Double(readBytes))
        readBytes = Int(min(max(wanted, Self.readBytesRange.lowerBound), Self.readBytesRange.upperBound))
    }

    /// Lets all further work begin at once.
    mutating func stop() { isStopped = true }

    /// - Returns: nil if the work begins now; otherwise the time after which to ask again.
    mutating func begin(_ work: Work, waitingSince: Instant, at now: Instant) -> Duration? {
        debt = max(.zero, debt - (now - updatedAt))
        updatedAt = now
        let pause = pause(before: work, at: now)
        // Waiting threads have no order, so the wait needs a limit.
        guard pause <= .zero || now - waitingSince >= .milliseconds(250) else { return min(pause, .milliseconds(5)) }
        switch work {
        case .checkpoint:
            checkpointedAt = now
            bytesSinceCheckpoint = 0
        case .write(let bytes): debt = rate(at: now).map { .seconds(Double(bytes) / $0) } ?? .zero
        }
        return nil
    }

    private func hasSynced(within time: Duration, at now: Instant) -> Bool { !isStopped && syncedAt.map { now - $0 < time } == true }

    private func pause(before work: Work, at now: Instant) -> Duration {
        guard case .checkpoint(let backlog) = work else { return rate(at: now) == nil ? .zero : debt }
        guard let checkpointedAt, hasSynced(within: .milliseconds(100), at: now), bytesSinceCheckpoint < Self.checkpointPauseBytes
        else { return .zero }
        // The pauses shrink as the backlog grows, so together they delay no job by more than 0.7 s.
        return Self.checkpointPause * max(0, 16 - backlog) / 16 - (now - checkpointedAt)
    }
}
