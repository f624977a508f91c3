import Synchronization

/// Delays the jobs that wait for one node's disk. It outlives restarts of the node.
final class DiskSlowdown: Sendable {
    private struct State {
        var until: Int64 = 0
        var delay: Int64 = 0
    }

    private let state = Mutex(State())

    /// Until the world time `end`, every job takes `delay` longer. With the default, no job ends before then.
    func begin(until end: Int64, delay: Int64 = .max) { state.withLock { $0 = State(until: end, delay: delay) } }

    /// When a job ends that would otherwise end at `time`.
    func delayed(_ time: Int64) -> Int64 { state.withLock { time + max(0, min($0.delay, $0.until - time)) } }
}
