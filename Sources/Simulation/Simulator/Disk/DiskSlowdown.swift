import Synchronization

/// Delays the jobs that wait for one node's disk. It outlives restarts of the node.
final class DiskSlowdown: Sendable {
    private struct State {
        var until: Int64 = 0
        var delay: Int64 = 0
    }

    private let state = Mutex(State())

    /// Delays every job by `delay`, but not past the simulated time `end`. With the default, no job finishes before `end`.
    func begin(until end: Int64, delay: Int64 = .max) { state.withLock { $0 = State(until: end, delay: delay) } }

    /// When a job finishes that would otherwise finish at `time`.
    func delayed(_ time: Int64) -> Int64 { state.withLock { time + max(0, min($0.delay, $0.until - time)) } }
}
