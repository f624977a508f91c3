import Environment
import NIOCore
import Synchronization

/// One core: an event loop, the `CoreBody` that runs on it, and the scheduling of its turns.
final class Core: Sendable {
    let index: Int
    let loop: PooledLoop
    private let clock: any Environment.Clock
    /// Whether a turn is pending. Set by `wake()`, and cleared at the start of a turn.
    private let isWoken = Atomic<Bool>(false)
    private let isStopped = Atomic<Bool>(false)
    /// Sockets read since the last turn.
    private let reads = Atomic<Int>(0)
    /// When the first of them was read, in nanoseconds.
    private let firstRead = Atomic<Int64>(0)
    private let confined: NIOLoopBoundBox<Confined>

    private struct Confined {
        var body: (any CoreBody)?
        var isStarted = false
        /// The timer that runs the next turn unless the core is woken earlier. `deadline` is when it fires.
        var timer: LoopTimer?
        var deadline = Instant.distantFuture
    }

    init(index: Int, loop: PooledLoop, clock: any Environment.Clock) {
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
        isStopped.store(true, ordering: .releasing)
        if let timer = confined.value.timer.take() { loop.cancel(timer) }
    }

    func wake() {
        guard !isWoken.exchange(true, ordering: .acquiringAndReleasing) else { return }
        // Another turn may have run meanwhile, and cleared the flag.
        loop.execute { if self.isWoken.load(ordering: .acquiring) { self.turn() } }
    }

    /// Reading a socket and handling its input takes about 20 us, so this many take about half a millisecond.
    private static let readsMax = 32
    /// Fewer reads take this long if their requests are expensive.
    private static let readNanosecondsMax: Int64 = 5_000_000

    /// Counts a socket read. Call it on the loop. A turn normally runs after all readable sockets have been read. If there are many, as
    /// when a thousand members join at once, extra turns run in between, so that the first clients need not wait for all the others.
    func hasRead() {
        let count = reads.wrappingAdd(1, ordering: .relaxed).newValue
        let now = clock.now.nanoseconds
        if count == 1 { firstRead.store(now, ordering: .relaxed) }
        if count >= Self.readsMax || now - firstRead.load(ordering: .relaxed) >= Self.readNanosecondsMax { turn() }
    }

    private func turn() {
        reads.store(0, ordering: .relaxed)
        // Clear the flag before the body runs, so that any later wake-up causes another turn.
        isWoken.store(false, ordering: .sequentiallyConsistent)
        guard !isStopped.load(ordering: .acquiring), confined.value.isStarted, let body = confined.value.body else { return }
        if let next = body.turn(at: clock.now) { arm(next) }
    }

    /// Resets the timer only for an earlier deadline. Most deadlines move later (every heartbeat postpones one), and a timer that fires too
    /// early costs only one idle turn.
    private func arm(_ deadline: Instant) {
        guard deadline < confined.value.deadline, deadline != .distantFuture else { return }
        if let timer = confined.value.timer { loop.cancel(timer) }
        confined.value.deadline = deadline
        let time = NIODeadline.uptimeNanoseconds(UInt64(max(0, deadline.nanoseconds)))
        confined.value.timer = loop.setTimer(at: time) { _ in
            self.confined.value.timer = nil
            self.confined.value.deadline = .distantFuture
            self.turn()
        }
    }
}
