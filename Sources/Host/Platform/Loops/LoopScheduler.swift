import Glibc
import NIOCore
import Synchronization

/// Carries out a ``LoopSchedule``: the work of a pool's threads, and of the thread that supervises them. Thread-safe.
final class LoopScheduler: Sendable {
    /// The time between two samples of ``ThreadDemand``.
    private static let sampleInterval = TimeAmount.milliseconds(100)
    /// On an idle node, long runs are looked for only this often. Its threads use less than `idleShare` of a processor, and wake up
    /// fewer than `idleRests` times in a sample.
    private static let idleInterval = TimeAmount.milliseconds(50)
    private static let idleShare = 0.05
    private static let idleRests = 15

    let poller: Poller
    private let schedule: Mutex<LoopSchedule>
    private let parking = Semaphore()
    /// Wakes the supervisor. Set under the lock of the schedule.
    private let checkAlarm = Alarm()
    /// The CPU clocks of the threads.
    private let clocks = Mutex<[clockid_t]>([])

    init(_ schedule: LoopSchedule, poller: Poller) {
        self.schedule = Mutex(schedule)
        self.poller = poller
    }

    var threadsWanted: Int { schedule.withLock { $0.threadsWanted } }

    func post(_ job: LoopWork.Job, to loop: Int) { change { $0.queue.add(job, to: loop) } }

    func add(_ timer: LoopTimer) {
        change { schedule in
            schedule.timers.add(timer)
            if schedule.isStopping { schedule.stop() }
        }
    }

    func cancel(_ timer: LoopTimer) {
        timer.isCancelled.store(true, ordering: .releasing)
        schedule.withLock { $0.timers.remove(timer) }
    }

    func stop() { change { $0.stop() } }

    /// Runs loops on the calling thread, until ``stop()``.
    func work(as thread: Int, on loops: [PooledLoop]) {
        var clock = clockid_t()
        if pthread_getcpuclockid(pthread_self(), &clock) == 0 { clocks.withLock { $0.append(clock) } }
        var work = LoopWork()
        var events: [(loop: Int, event: SocketEvent)] = []
        var step = LoopSchedule.Step.park
        while true {
            let now = NIODeadline.now()
            change { schedule in
                if case .poll = step { schedule.polled(events, at: now) }
                step = schedule.next(for: thread, work: &work, at: now)
                if let later = schedule.postponeCheck(at: now) { checkAlarm.set(later) }
            }
            switch step {
            case .run(let loop): loops[loop].run(&work)
            case .poll(let waits):
                events.removeAll(keepingCapacity: true)
                poller.poll(waits: waits, into: &events)
            case .park: parking.wait()
            case .exit: return
            }
        }
    }

    /// Adapts the number of threads to the load, and replaces those in long runs, until ``stop()``.
    func supervise(threadsMax: Int) {
        var demand = ThreadDemand(threadsMax: threadsMax)
        var last = (time: NIODeadline.now(), cpu: cpuNanoseconds, rests: 0)
        var interval = LoopSchedule.longRun
        var rests = 0
        var isStopping = false
        var hadLongRun = false
        while !isStopping {
            let due = NIODeadline.now() + interval
            schedule.withLock { schedule in
                schedule.check = (due, hadLongRun ? due : last.time + Self.sampleInterval)
                checkAlarm.set(due)
            }
            checkAlarm.wait()
            let now = NIODeadline.now()
            change { schedule in
                schedule.replaceLongRuns(at: now)
                rests = schedule.rests
                isStopping = schedule.isStopping
                if schedule.hasLongRun { hadLongRun = true }
            }
            // A stalled disk blocks one core after another, and uses no CPU time.
            if hadLongRun { interval = LoopSchedule.longRun }
            guard now >= last.time + Self.sampleInterval else { continue }
            let cpu = cpuNanoseconds
            let processors = Double(cpu - last.cpu) / Double((now - last.time).nanoseconds)
            change { schedule in
                demand.sample(processors: processors, hasBacklog: rests == last.rests && !schedule.queue.isEmpty)
                schedule.threadsWanted = demand.threads
            }
            let isIdle = processors < Self.idleShare && rests - last.rests < Self.idleRests && !hadLongRun
            interval = isIdle ? Self.idleInterval : LoopSchedule.longRun
            hadLongRun = false
            last = (now, cpu, rests)
        }
    }

    private var cpuNanoseconds: Int {
        clocks.withLock { $0 }.reduce(0) { sum, clock in
            var time = timespec()
            // Fails only once the thread has exited.
            return clock_gettime(clock, &time) == 0 ? sum + time.tv_sec * 1_000_000_000 + time.tv_nsec : sum
        }
    }

    @inline(__always)
    private func change(_ body: (inout LoopSchedule) -> Void) {
        let wakeUp = schedule.withLock { schedule in
            body(&schedule)
            // Under the lock, or a later deadline could overwrite an earlier one.
            if let deadline = schedule.takeAlarm() { poller.wake(at: deadline) }
            return schedule.takeWakeUp()
        }
        switch wakeUp {
        case .poller: poller.wake()
        case .parked: parking.signal()
        case nil: break
        }
    }
}
