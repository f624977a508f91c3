/// Exponential backoff: the pause before the next attempt, which doubles with each failure in a row.
package struct RetryPause: Sendable {
    private let range: ClosedRange<Duration>
    private var next: Duration
    /// Since the last ``reset()``.
    package private(set) var failures = 0

    package init(_ range: ClosedRange<Duration>) {
        self.range = range
        next = range.lowerBound
    }

    package var isAtLongest: Bool { next == range.upperBound }

    /// - Returns: how long to wait now.
    package mutating func failed() -> Duration {
        defer {
            next = min(next * 2, range.upperBound)
            failures = failures + 1
        }
        return next
    }

    package mutating func reset() { self = RetryPause(range) }
}
