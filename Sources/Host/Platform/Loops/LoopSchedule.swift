import NIOCore

/// Decides what each thread of a ``LoopPool`` does next. It has no effects: ``LoopScheduler`` performs them.
///
/// Unless all threads are in long runs, one is always awake. It runs loops, and polls when they have nothing to do.
///
/// A thread that is about to sleep can be *lent* to a job that blocks. The *standby* then counts as the awake thread that polls.
struct LoopSchedule {
    enum Step: Equatable {
        case run(loop: Int)
        /// The thread reports the result to ``polled(_:at:)``.
        case poll(waits: Bool)
        /// The thread sleeps until ``WakeUp/parked``.
        case park
        /// The thread sleeps until the poller has an event while ``takeStandbyChange()`` is on. It may return earlier.
        case standBy
        case exit
    }

    enum WakeUp { case poller, parked }

    private struct Run {
        /// Only a thread in a short run counts as awake.
        enum Kind { case short, long, lent }

        var loop: Int
        var began: NIODeadline
        var kind = Kind.short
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
    /// Whether a thread may be lent.
    var isLoadLight = true
    /// When the supervisor next looks for long runs, and how far that may be postponed.
    var check = (at: NIODeadline.distantFuture, latest: NIODeadline.distantFuture)
    /// How often a thread has found nothing to do.
    private(set) var rests = 0
    private(set) var isStopping = false
    /// By thread.
    private var runs: [Run?]
    private var awake: Int
    private var parked = 0
    private var standby: Int?
    private var standbyPolls = false
    /// The last result of ``takeStandbyChange()``.
    private var isStandbyOn = false
    private var polling = Polling.none
    private var roundBegan = NIODeadline.distantPast
    private var lastPoll = NIODeadline.distantPast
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
            if run.kind != .short { awake += 1 }
            if run.kind == .lent {
                if isStopping { return .exit }
                // Probably no event has arrived. But the standby may have got no processor, so real polls must still follow.
                if polling == .waiting, now < lastPoll + Self.longRun { roundBegan = now }
                relieveStandby()
            }
        } else if thread == standby {
            relieveStandby()
            standby = nil
            awake += 1
        }
        if isStopping { return begin(on: thread, &work, at: now) ?? .exit }
        // A surplus thread does the work itself, instead of waking the one that sleeps in the poller.
        if awake > threadsWanted + (polling == .waiting ? 1 : 0) { return park(thread) }
        if queue.isEmpty {
            rests += 1
            guard polling == .none else { return park(thread) }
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
        return begin(on: thread, &work, at: now) ?? park(thread)
    }

    mutating func polled(_ events: [(loop: Int, event: SocketEvent)], at now: NIODeadline) {
        polling = .none
        roundBegan = now
        lastPoll = now
        if alarm <= now { alarm = .distantFuture }
        for (loop, event) in events { queue.add(event, to: loop) }
        while let timer = timers.take(dueAt: now) { queue.add(LoopWork.Job { timer.run(isDue: true) }, to: timer.loop) }
    }

    /// Lets the thread that runs `loop` block until the end of that run, if no other work waits.
    /// - Returns: whether it may block.
    mutating func lendThread(of loop: Int) -> Bool {
        guard isLoadLight, !isStopping, queue.isEmpty, awake > 1 || standby != nil,
            let thread = runs.firstIndex(where: { $0?.loop == loop && $0?.kind == .short })
        else { return false }
        runs[thread]?.kind = .lent
        rests += 1
        awake -= 1
        if awake == 0 { letStandbyPoll(.waiting) }
        return true
    }

    var lentThread: Int? { runs.firstIndex { $0?.kind == .lent } }

    var hasLongRun: Bool { runs.contains { $0?.kind == .long } }

    /// Stops counting the threads that are in a long run, so that others take over the remaining loops.
    mutating func replaceLongRuns(at now: NIODeadline) {
        for thread in runs.indices {
            guard let run = runs[thread], run.kind == .short, now >= run.began + Self.longRun else { continue }
            runs[thread]?.kind = .long
            awake -= 1
        }
    }

    /// Lets the supervisor sleep on while runs are short. It still finds each long run within twice ``longRun`` of its start.
    /// - Returns: the new time of the check; nil if it stays.
    mutating func postponeCheck(at now: NIODeadline) -> NIODeadline? {
        guard check.at <= now + Self.longRun else { return nil }
        var oldest = now
        for case let run? in runs where run.kind == .short { oldest = min(oldest, run.began) }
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
        if polling == .waiting, isStopping || (!queue.isEmpty && awake <= threadsWanted) {
            polling = .returning
            return .poller
        }
        guard isStopping || (awake < threadsWanted && polling == .none) else { return nil }
        if parked > 0 {
            parked -= 1
            awake += 1
            return .parked
        }
        guard standby != nil, polling == .none else { return nil }
        letStandbyPoll(.returning)
        return .poller
    }

    /// Whether the poller's events must now wake the standby; nil if that has not changed. Call it after ``takeWakeUp()``.
    mutating func takeStandbyChange() -> Bool? {
        guard isStandbyOn != standbyPolls else { return nil }
        isStandbyOn = standbyPolls
        return isStandbyOn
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

    private mutating func letStandbyPoll(_ state: Polling) {
        standbyPolls = true
        polling = state
        awake += 1
    }

    private mutating func relieveStandby() {
        guard standbyPolls else { return }
        standbyPolls = false
        polling = .none
        awake -= 1
    }

    private mutating func park(_ thread: Int) -> Step {
        awake -= 1
        if standby == nil {
            standby = thread
            return .standBy
        }
        parked += 1
        return .park
    }
}
