import Synchronization

/// Limits the rate of one kind of log line that clients can cause. Thread-safe.
public final class LogLimiter: Sendable {
    private struct State {
        /// When the burst allowance will be full again. Each logged line adds one interval.
        var paid: Instant?
        var omitted = 0
    }

    private let burst: Int
    private let interval: Duration
    private let state = Mutex(State())

    /// Allows `burst` lines at once, and then one per `interval`.
    public init(burst: Int = 20, interval: Duration = .seconds(10)) {
        self.burst = burst
        self.interval = interval
    }

    /// - Returns: the line to log, which counts the lines omitted before it; nil if this one is omitted.
    public func line(_ message: @autoclosure () -> String, at now: Instant) -> String? {
        let omitted: Int? = state.withLock { state in
            let paid = max(state.paid ?? now, now)
            guard paid - now <= interval * (burst - 1) else {
                state.omitted += 1
                return nil
            }
            defer { state = State(paid: paid + interval) }
            return state.omitted
        }
        guard let omitted else { return nil }
        return omitted == 0 ? message() : "\(message()) (\(omitted) similar lines were omitted)"
    }

    public func log(_ level: LogLevel, _ message: @autoclosure () -> String, in environment: any NodeEnvironment) {
        if let line = line(message(), at: environment.clock.now) { environment.log(level, line) }
    }
}
