/// Finds the ``ClockCorrections`` in the readings of a clock. Pure.
///
/// A clock that goes back is either behind now, or was ahead before. Only a later jump forward shows that it was behind, so until then its
/// readings are only suspected, and delay no expiry. A downtime looks like such a jump. A restart can therefore turn the readings of a
/// clock that was rightly set back into a correction, and what they stamped then expires late.
package struct ClockHistory: Equatable, Sendable {
    /// What a node keeps across a restart. Times are in milliseconds since the epoch.
    package struct Saved: Equatable, Sendable {
        /// The time, had the clock never gone back. No clock that runs Martlet is right in showing a year before 2020.
        package var latestTime: Int64 = 1_577_836_800_000
        package var suspected: [ClockCorrections.Period] = []
        package var corrected: [ClockCorrections.Period] = []

        package init() {}
    }

    /// A node saves its history at this interval, and when a period begins or ends.
    package static let saveInterval: Duration = .seconds(600)

    private static let tolerance = ClockCorrections.tolerance
    /// A clock that has run for this many milliseconds without a jump is taken to be right.
    private static let suspicionMax: Int64 = 30 * 86_400_000
    /// Beyond this, the oldest suspected period is forgotten.
    private static let suspectedMax = 8

    package private(set) var corrections = ClockCorrections()
    /// The readings since the clock went back, with one period between each two jumps. Empty unless the clock is suspected now.
    private var suspected: [ClockCorrections.Period]
    /// ``Saved/latestTime`` minus the monotonic time.
    private var latestOffset: Int64
    private var hasReading = false
    /// The clock went back while the node was stopped, so it is behind by the unknown downtime too. The jump that ends this shows by how
    /// much. In every other case a correction is at most what the clock went back by, however far it then jumps.
    private var isLagUnknown = false

    /// The time for which the node was stopped looks like a jump forward.
    package init(_ saved: Saved, at now: Instant) {
        latestOffset = min(max(0, saved.latestTime), 1 << 50) - now.nanoseconds / 1_000_000
        suspected = saved.suspected.filter(\.isPlausible).suffix(Self.suspectedMax)
        // The readings since the last save are lost.
        if !suspected.isEmpty { suspected[suspected.count - 1].last += Self.saveInterval.milliseconds }
        for period in saved.corrected { corrections.add(period) }
    }

    package func saved(at now: Instant) -> Saved {
        var saved = Saved()
        saved.latestTime = latestOffset + now.nanoseconds / 1_000_000
        saved.suspected = suspected
        saved.corrected = corrections.periods
        return saved
    }

    /// How many milliseconds the clock has gone back; nil if it has not.
    package var suspectedLag: Int64? { suspected.last?.lag }

    /// - Parameter isConfirmed: no majority of the nodes contradicts the time. One clock that is ahead must not make the others look late.
    package mutating func note(_ time: WallTime, isConfirmed: Bool, at now: Instant) {
        let time = time.milliseconds
        let offset = time - now.nanoseconds / 1_000_000
        let lag = latestOffset - offset
        let expected = suspectedLag ?? 0
        if !hasReading { isLagUnknown = lag > expected + Self.tolerance }
        hasReading = true
        // Nothing expires by such a time, so the history can wait for the majority.
        if lag < expected - Self.tolerance, !isConfirmed { return }
        if let current = suspected.last {
            if abs(expected - lag) > Self.tolerance {
                correct(to: lag)
            } else if time - current.first < Self.suspicionMax {
                suspected[suspected.count - 1] = .init(first: min(current.first, time), last: max(current.last, time), lag: lag)
                return
            } else {
                latestOffset = offset
            }
        }
        if latestOffset - offset > Self.tolerance {
            suspected = suspected.suffix(Self.suspectedMax - 1) + [.init(first: time, last: time, lag: lag)]
        } else {
            if !suspected.isEmpty { suspected = [] }
            isLagUnknown = false
            if isConfirmed { latestOffset = offset }
        }
    }

    package mutating func learn(_ periods: [ClockCorrections.Period]) {
        for period in periods.suffix(ClockCorrections.periodsMax) { corrections.add(period) }
    }

    /// Each period is widened, because the clocks of the nodes differ a little.
    private mutating func correct(to lag: Int64) {
        for period in suspected where period.lag - lag > Self.tolerance {
            let error = period.lag - (isLagUnknown ? lag : max(0, lag))
            corrections.add(.init(first: period.first - Self.tolerance, last: period.last + Self.tolerance, lag: error))
        }
    }
}
