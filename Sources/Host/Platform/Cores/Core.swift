import Environment
import NIOCore
import Synchronization

/// One core: an event loop, the `CoreBody` that runs on it, and the scheduling of its turns.
final class Core: Sendable {
    let index: Int
    let loop: any EventLoop
    private let clock: any Environment.Clock
    /// Whether a turn is pending. Set by `wake()`, and cleared at the start of a turn.
    private let isWoken = Atomic<Bool>(false)
    private let isStopped = Atomic<Bool>(false)
    /// Held while a turn is posted, so that a thread that has passed the check of `isStopped` cannot post after ``stop()``.
    private let posting = Mutex<Void>(())
    /// Sockets read since the last turn.
    private let reads = Atomic<Int>(0)
    private let confined: NIOLoopBoundBox<Confined>

    private struct Confined {
        var body: (any CoreBody)?
        var isStarted = false
        /// The timer that runs the next turn unless the core is woken earlier. `deadline` is when it fires.
        var timer: Scheduled<Void>?
        var deadline = Instant.distantFuture
        var wasLastTurnLong = false
    }

    init(index: Int, loop: any EventLoop, clock: any Environment.Clock) {
        self.index = index
        self.loop = loop
        self.clock = clock
        confined = NIOLoopBoundBox.makeBoxSendingValue(Confined(), eventLoop: loop)
    }

    /// On the loop only.
    var body: (any CoreBody)? { confined.value.body }

    func bind(_ body: any CoreBody) {
        invariant(confined.value.body == nil, "a core's body must be set only once")
        confined.value.body = body
    }

    /// Schedules the first turn. Earlier wake-ups have no effect.
    func start() {
        confined.value.isStarted = true
        wake()
    }

    /// Stops all turns. The body is kept, because sockets that close later still call it.
    func stop() {
        posting.withLock { _ in isStopped.store(true, ordering: .releasing) }
        confined.value.timer?.cancel()
        confined.value.timer = nil
    }

    func wake() {
        guard !isWoken.exchange(true, ordering: .acquiringAndReleasing) else { return }
        posting.withLock { _ in
            // Worker threads may still call this after the loop has shut down.
            guard !isStopped.load(ordering: .acquiring) else { return }
            // Another turn may have run meanwhile, and cleared the flag.
            loop.execute { if self.isWoken.load(ordering: .acquiring) { self.turnOrYield() } }
        }
    }

    private static let longTurn: Duration = .milliseconds(5)
    private static let yieldTime: Duration = .microseconds(100)

    /// The loop polls its sockets only when it has no task left. A core with a backlog wakes itself in every turn, so after a long turn the
    /// next one is left to the timer.
    private func turnOrYield() {
        guard !isStopped.load(ordering: .acquiring) else { return }
        if confined.value.wasLastTurnLong { arm(clock.now + Self.yieldTime) } else { turn() }
    }

    /// Reading a socket and handling its input takes about 20 us, so this many take about half a millisecond.
    private static let readsMax = 32

    /// Counts a socket read. Call it on the loop. A turn normally runs after all readable sockets have been read. If there are many, as
    /// when a thousand members join at once, extra turns run in between, so that the first clients need not wait for all the others.
    func hasRead() {
        if reads.wrappingAdd(1, ordering: .relaxed).newValue >= Self.readsMax { turn() }
    }

    private func turn() {
        reads.store(0, ordering: .relaxed)
        // Clear the flag before the body runs, so that any later wake-up causes another turn.
        isWoken.store(false, ordering: .sequentiallyConsistent)
        guard !isStopped.load(ordering: .acquiring), confined.value.isStarted, let body = confined.value.body else { return }
        let now = clock.now
        let next = body.turn(at: now)
        confined.value.wasLastTurnLong = isWoken.load(ordering: .acquiring) && clock.now >= now + Self.longTurn
        if let next { arm(next) }
    }

    /// Resets the timer only for an earlier deadline. Most deadlines move later (every heartbeat postpones one), and a timer that fires too
    /// early costs only one idle turn.
    private func arm(_ deadline: Instant) {
        guard deadline < confined.value.deadline, deadline != .distantFuture else { return }
        confined.value.timer?.cancel()
        confined.value.deadline = deadline
        let time = NIODeadline.uptimeNanoseconds(UInt64(max(0, deadline.nanoseconds)))
        confined.value.timer = loop.assumeIsolated().scheduleTask(deadline: time) {
            self.confined.value.timer = nil
            self.confined.value.deadline = .distantFuture
            self.turn()
        }
    }
}
