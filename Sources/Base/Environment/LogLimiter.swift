import Synchronization

/// Limits the log lines that clients, peers or a failing disk can cause. Any thread.
///
/// Each key, such as a client's address, gets a number of lines in a period that begins with its first line. Further lines are counted.
package final class LogLimiter<Key: Hashable & Sendable>: Sendable {
    /// The permission to log one line.
    package struct Permit: Sendable {
        /// The lines of this key that were omitted since its previous line.
        package let omitted: Int
        /// Whether this line uses up the key's period.
        package let isLast: Bool

        /// The message, with the number of omitted lines if there are any.
        package func line(_ message: String) -> String { omitted == 0 ? message : "\(message) (\(omitted) similar lines were omitted)" }
    }

    private struct Period {
        var end: Instant
        var omitted: Int
        var lines = 0
        var texts: Set<String> = []
    }

    private struct State {
        var periods: [Key: Period] = [:]
        /// No period ends earlier, so a full table need not be searched for every line.
        var firstEnd = Instant.distantFuture
        var omittedOfOtherKeys = 0
    }

    private let linesMax: Int
    private let period: Duration
    private let silence: Duration
    private let keysMax: Int
    private let state = Mutex(State())

    /// - Parameters:
    ///   - silence: the least time without a line after a key has used up its period.
    ///   - keysMax: while so many keys are within their periods, the lines of other keys are omitted.
    package init(lines: Int = 1, per period: Duration, thenSilentFor silence: Duration = .zero, keysMax: Int = 1000) {
        linesMax = lines
        self.period = period
        self.silence = silence
        self.keysMax = keysMax
    }

    /// Counts a line.
    /// - Parameter text: if given, the key gets only one line with this text in a period.
    /// - Returns: nil if the line is to be omitted.
    package func admit(_ key: Key, text: String? = nil, at now: Instant) -> Permit? {
        state.withLock { state in
            let known = state.periods[key]
            guard known != nil || makeRoom(in: &state, at: now) else {
                state.omittedOfOtherKeys += 1
                return nil
            }
            var current = known.flatMap { now < $0.end ? $0 : nil } ?? Period(end: now + period, omitted: known?.omitted ?? 0)
            defer {
                state.periods[key] = current
                state.firstEnd = min(state.firstEnd, current.end)
            }
            guard current.lines < linesMax, text.map({ current.texts.insert($0).inserted }) ?? true else {
                current.omitted += 1
                return nil
            }
            current.lines += 1
            let permit = Permit(omitted: current.lines == 1 ? current.omitted : 0, isLast: current.lines == linesMax)
            current.omitted -= permit.omitted
            if permit.isLast { current.end = max(current.end, now + silence) }
            return permit
        }
    }

    /// Whether the key has used up its period. Counts nothing.
    package func isExhausted(_ key: Key, at now: Instant) -> Bool {
        state.withLock { $0.periods[key].map { $0.lines == linesMax && now < $0.end } ?? false }
    }

    /// Ends a key's period, because its problem is resolved.
    package func forget(_ key: Key) { state.withLock { $0.periods[key] = nil } }

    /// Ends all periods.
    /// - Returns: the numbers of omitted lines that no permit has reported.
    package func forgetAll() -> (byKey: [Key: Int], ofOtherKeys: Int) {
        state.withLock { state in
            defer { state = State() }
            return (state.periods.mapValues(\.omitted), state.omittedOfOtherKeys)
        }
    }

    private func makeRoom(in state: inout State, at now: Instant) -> Bool {
        if state.periods.count >= keysMax, now >= state.firstEnd {
            state.periods = state.periods.filter { now < $0.value.end }
            state.firstEnd = state.periods.values.map(\.end).min() ?? .distantFuture
        }
        return state.periods.count < keysMax
    }
}

/// The key of a ``LogLimiter`` whose lines all share one limit.
package struct AllLines: Hashable, Sendable {}

extension LogLimiter where Key == AllLines {
    package func admit(at now: Instant) -> Permit? { admit(AllLines(), at: now) }

    package func log(_ level: LogLevel, _ message: @autoclosure () -> String, in environment: any NodeEnvironment) {
        if let permit = admit(at: environment.clock.now) { environment.log(level, permit.line(message())) }
    }
}
