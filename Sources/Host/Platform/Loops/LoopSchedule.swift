import NIOCore

/// Decides what each thread of a ``LoopPool`` does next. It has no effects: ``LoopScheduler`` performs them.
///
/// Unless all threads are in long runs, one is always awake. It runs loops, and polls when they have nothing to do.
struct LoopSchedule {
    enum Step: Equatable {
        case run(loop: Int)
        /// The thread reports the result to ``polled(_:at:)``.
        case poll(waits: Bool)
        /// The thread sleeps until ``WakeUp/parked``.
        case park
        case exit
    }

    enum WakeUp { case poller, parked }

    private struct Run {
        var loop: Int
        var began: NIODeadline
        var isLong = false
    }

    private enum Polling { case none, returning, waiting }

    /// Busy loops keep the sockets, the timers and the gathering loops waiting for this long, and one more run.
    private static let roundMax = TimeAmount.milliseconds(1)
    /// Another thread replaces one that has been in one run for this long.
    static let longRun = TimeAmount.milliseconds(5)

    var queue: RunQueue
    var timers = LoopTimers()
    /// How many threads may be awake, besides those in long runs.
    var threadsWanted = 1
    /// When the supervisor next looks for long runs, and how far that may be postponed.
    var check = (at: NIODeadline.distantFuture, latest: NIODeadline.distantFuture)
    /// How often a thread has found nothing to do.
    private(set) var rests = 0
    private(set) var isStopping = false
    /// By thread.
    private var runs: [Run?]
    private var awake: Int
    private var parked = 0
    private var polling = Polling.none
    private var roundBegan = NIODeadline.distantPast
    /// When the poller's timer fires.
    private var alarm = NIODeadline.distantFuture

    init(_ queue: RunQueue, threads: Int) {
        self.queue = queue
        runs = Array(repeating: nil, count: threads)
        awake = threads
    }

    /// Ends the thread's previous step, and begins its next.
    mutating func next(for thread: Int, work: inout LoopWork, at now: NIODeadline) -> Step {
        if let run = runs[thread].take() {
            queue.finish(run.loop)
            if run.isLong { awake += 1 }
        }
        if isStopping { return begin(on: thread, &work, at: now) ?? .exit }
        if awake > threadsWanted { return park() }
        if queue.isEmpty {
            rests += 1
            guard polling == .none else { return park() }
            polling = timers.next > now ? .waiting : .returning
            return .poll(waits: polling == .waiting)
        }
        if now >= roundBegan + Self.roundMax {
            queue.endGathering()
            if polling == .none {
                polling = .returning
                return .poll(waits: false)
            }
        }
        return begin(on: thread, &work, at: now) ?? park()
    }

    mutating func polled(_ events: [(loop: Int, event: SocketEvent)], at now: NIODeadline) {
        polling = .none
        roundBegan = now
        if alarm <= now { alarm = .distantFuture }
        for (loop, event) in events { queue.add(event, to: loop) }
        while let timer = timers.take(dueAt: now) { queue.add(LoopWork.Job { timer.run(isDue: true) }, to: timer.loop) }
    }

    var hasLongRun: Bool { runs.contains { $0?.isLong == true } }

    /// Stops counting the threads that are in a long run, so that others take over the remaining loops.
    mutating func replaceLongRuns(at now: NIODeadline) {
        for thread in runs.indices {
            guard let run = runs[thread], !run.isLong, now >= run.began + Self.longRun else { continue }
            runs[thread]?.isLong = true
            awake -= 1
        }
    }

    /// Lets the supervisor sleep on while runs are short. It still finds each long run within twice ``longRun`` of its start.
    /// - Returns: the new time of the check; nil if it stays.
    mutating func postponeCheck(at now: NIODeadline) -> NIODeadline? {
        guard check.at <= now + Self.longRun else { return nil }
        var oldest = now
        for case let run? in runs where !run.isLong { oldest = min(oldest, run.began) }
        let later = min(check.latest, oldest + Self.longRun + Self.longRun)
        guard later >= check.at + Self.longRun else { return nil }
        check.at = later
        return later
    }

    /// The threads finish the waiting work, and exit.
    mutating func stop() {
        isStopping = true
        while let timer = timers.take(dueAt: .distantFuture) { queue.add(LoopWork.Job { timer.run(isDue: false) }, to: timer.loop) }
    }

    /// The thread to wake. Call it after every change. A woken thread wakes the next, if more are needed.
    mutating func takeWakeUp() -> WakeUp? {
        if polling == .waiting, !queue.isEmpty || isStopping {
            polling = .returning
            return .poller
        }
        guard parked > 0, isStopping || (awake < threadsWanted && polling == .none) else { return nil }
        parked -= 1
        awake += 1
        return .parked
    }

    /// The deadline to give to the poller. Call it after every change. A deadline is never postponed: most would be postponed again.
    mutating func takeAlarm() -> NIODeadline? {
        guard polling == .waiting, timers.next < alarm else { return nil }
        alarm = timers.next
        return alarm
    }

    private mutating func begin(on thread: Int, _ work: inout LoopWork, at now: NIODeadline) -> Step? {
        guard let loop = queue.take(&work) else { return nil }
        runs[thread] = Run(loop: loop, began: now)
        return .run(loop: loop)
    }

    private mutating func park() -> Step {
        awake -= 1
        parked += 1
        return .park
    }
}
