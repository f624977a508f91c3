import Environment

/// Chooses the path of medium appends. The bypass costs a disk more operations, and the journal more bytes, so the faster path depends on
/// which of the two the disk lacks. A saturated journal therefore measures both, and keeps the faster one.
struct BypassChoice: Sendable {
    private struct Period {
        let start: Instant
        var busy = Duration.zero
        var bytes = 0
        var mediumBytes = 0
    }

    /// An append is medium up to this multiple of the least size that may bypass the journal. Larger ones always do.
    static let mediumFactor = 6
    private static let periodTime: Duration = .milliseconds(400)
    /// After a change, the disk still does the work of the other path. That time is not measured.
    private static let settlingTime: Duration = .milliseconds(200)
    /// The other path is tried again after this long, because the load and the disk may have changed.
    private static let retryTime: Duration = .seconds(15)
    /// The same for the bypass on a journal that is not saturated. It would only save bytes there, and the trial may delay clients.
    private static let calmRetryTime: Duration = .seconds(600)

    private(set) var bypassesMedium = true
    private var period: Period?
    private var changedAt: Instant?
    /// Bytes per second of the chosen path, and of the other one when it was left.
    private var rate: Double?
    private var otherRate = 0.0

    /// - Parameter bytes: all that the flush has made durable, on either path.
    mutating func noteFlush(bytes: Int, mediumBytes: Int, from start: Instant, to end: Instant) {
        if let changedAt, start - changedAt < Self.settlingTime { return }
        var current = period ?? Period(start: start)
        current.busy += end - start
        current.bytes += bytes
        current.mediumBytes += mediumBytes
        period = end - current.start < Self.periodTime ? current : nil
        if period == nil { choose(after: current, at: end) }
    }

    private mutating func choose(after period: Period, at now: Instant) {
        let age = changedAt.map { now - $0 } ?? Self.retryTime
        let isSaturated = period.busy / (now - period.start) >= 0.8
        guard isSaturated, period.mediumBytes >= max(1 << 20, period.bytes / 8) else {
            // The bypass easily carries a light load, so a brief peak must not double the bytes written for long.
            let isLight = Double(period.bytes) / ((now - period.start) / .seconds(1)) < otherRate / 3
            if !bypassesMedium, age >= (isLight ? Self.retryTime : Self.calmRetryTime) { change(at: now) }
            return
        }
        let measured = Double(period.bytes) / (period.busy / .seconds(1))
        let smoothed = ((rate ?? measured) + measured) / 2
        rate = smoothed
        // The bypass wins a close race, because it writes half as much.
        let isSlower = bypassesMedium ? smoothed * 1.05 < otherRate : smoothed < otherRate * 1.05
        if isSlower || age >= Self.retryTime { change(at: now) }
    }

    private mutating func change(at now: Instant) {
        bypassesMedium.toggle()
        // A path that never saturated the disk was fast enough.
        otherRate = rate ?? .infinity
        rate = nil
        changedAt = now
    }
}
