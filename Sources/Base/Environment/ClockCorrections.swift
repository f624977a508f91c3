/// The periods in which the cluster's time was behind. A timestamp from such a period is older than what it was put on, so whatever expires
/// by age counts from ``actualTime(of:)``.
///
/// Stored timestamps are never changed, and a correction only moves a time forward. A timestamp that was right, and happens to lie in a
/// period, therefore expires late, and nothing expires early.
public struct ClockCorrections: Hashable, Sendable {
    /// The clock showed the times from `first` to `last` while it was behind by `lag`. All are milliseconds.
    public struct Period: Hashable, Sendable {
        public var first: Int64
        public var last: Int64
        public var lag: Int64

        public init(first: Int64, last: Int64, lag: Int64) {
            self.first = first
            self.last = last
            self.lag = lag
        }

        /// Files and peers may hold any numbers. These cannot overflow.
        var isPlausible: Bool { [first, last, lag].allSatisfy { $0.magnitude < 1 << 50 } && first <= last && lag > 0 }

        /// Whether two nodes may have seen the same fault in these two ways.
        func resembles(_ other: Period) -> Bool {
            first <= other.last && other.first <= last && abs(lag - other.lag) <= ClockCorrections.tolerance
        }
    }

    /// A clock that moves by at most this many milliseconds has not jumped.
    package static let tolerance: Int64 = 30_000
    /// Beyond this, the period that ended first is forgotten.
    package static let periodsMax = 64

    /// The one that ended first comes first.
    package private(set) var periods: [Period] = []

    public init() {}

    /// When the clock really showed this time, at the latest.
    public func actualTime(of time: WallTime) -> WallTime { WallTime(milliseconds: actualTime(of: time.milliseconds)) }

    public func actualTime(of milliseconds: Int64) -> Int64 { milliseconds + lag(at: milliseconds) }

    /// How far behind the clock may have been when it showed this time; 0 if it was right.
    public func lag(at milliseconds: Int64) -> Int64 {
        var lag: Int64 = 0
        for period in periods where period.first <= milliseconds && milliseconds <= period.last { lag = max(lag, period.lag) }
        return lag
    }

    /// The actual time of a deadline that was computed from the time `start`.
    public func actualDeadline(_ deadline: Int64, setAt start: Int64) -> Int64 {
        let (time, overflow) = deadline.addingReportingOverflow(lag(at: start))
        return overflow ? .max : time
    }

    package mutating func add(_ period: Period) {
        guard period.isPlausible, !periods.contains(where: { $0.first <= period.first && period.last <= $0.last && $0.lag >= period.lag })
        else { return }
        var joined = period
        for other in periods where other.resembles(period) {
            joined = Period(first: min(joined.first, other.first), last: max(joined.last, other.last), lag: max(joined.lag, other.lag))
        }
        periods.removeAll { $0.resembles(period) }
        periods.append(joined)
        periods.sort { ($0.last + $0.lag, $0.first, $0.lag) < ($1.last + $1.lag, $1.first, $1.lag) }
        periods.removeFirst(max(0, periods.count - Self.periodsMax))
    }
}
