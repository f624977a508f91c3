import Environment
import Synchronization

/// A node's clocks. They drift, and jump when the world injects that fault. They survive restarts of the node.
final class SimulatedClock: Clock {
    private struct Skew {
        /// How fast the clock runs, in parts per million. Negative means slow.
        var drift: Int64
        var monotonicJump: Int64 = 0
        var wallJump: Int64 = 0
    }

    private let queue: EventQueue
    private let skew: Mutex<Skew>

    /// The wall time at the start of a simulation, in milliseconds: a day in 2023.
    static let epoch: Int64 = 1_700_000_000_000

    init(queue: EventQueue, drift: Int) {
        self.queue = queue
        skew = Mutex(Skew(drift: Int64(drift)))
    }

    var now: Instant {
        let time = queue.now
        return skew.withLock { Instant(nanoseconds: Self.local(time, $0)) }
    }

    var wallTime: WallTime {
        let time = queue.now
        return skew.withLock { WallTime(milliseconds: Self.epoch + (Self.local(time, $0) + $0.wallJump) / 1_000_000) }
    }

    /// The simulated time at or just after which this clock shows `deadline`; nil if no simulation runs that long.
    func worldTime(of deadline: Instant) -> Int64? {
        skew.withLock { skew in
            let local = deadline.nanoseconds &- skew.monotonicJump
            guard deadline.nanoseconds < 1 << 55, local > 0 else { return deadline.nanoseconds < 1 << 55 ? 0 : nil }
            let (whole, rest) = local.quotientAndRemainder(dividingBy: 1_000_000 + skew.drift)
            return whole * 1_000_000 + rest * 1_000_000 / (1_000_000 + skew.drift) + 1
        }
    }

    /// Jumps the monotonic clock ahead, as after a suspend. The wall clock moves with it.
    func jump(by nanoseconds: Int64) { skew.withLock { $0.monotonicJump += nanoseconds } }

    /// The sum of all wall clock adjustments, in nanoseconds.
    var wallJump: Int64 { skew.withLock { $0.wallJump } }

    /// Adjusts the wall clock forward or backward.
    func setWall(by nanoseconds: Int64) { skew.withLock { $0.wallJump += nanoseconds } }

    private static func local(_ time: Int64, _ skew: Skew) -> Int64 {
        time + time / 1_000_000 * skew.drift + time % 1_000_000 * skew.drift / 1_000_000 + skew.monotonicJump
    }
}
