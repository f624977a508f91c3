import Environment
import NIOCore
import Synchronization
import Testing

@testable import Platform

@Suite struct LoopScheduleTests {
    /// Threads that take their steps in a random order.
    private struct Model {
        var schedule = LoopSchedule(RunQueue(gathers: [false, false, false, true]), threads: 4)
        /// Nil for a thread that is about to ask for its step.
        var steps = [LoopSchedule.Step?](repeating: nil, count: 4)
        var (isBellRung, alarm, now) = (false, NIODeadline.distantFuture, NIODeadline.uptimeNanoseconds(1))

        var runnable: [Int] {
            steps.indices.filter { steps[$0] != .park && (steps[$0] != .poll(waits: true) || isBellRung || alarm <= now) }
        }

        mutating func perform() {
            alarm = schedule.takeAlarm() ?? alarm
            switch schedule.takeWakeUp() {
            case .poller: isBellRung = true
            case .parked: if let thread = steps.firstIndex(of: .park) { steps[thread] = nil } else { Issue.record("no thread is parked") }
            case nil: break
            }
        }

        mutating func step(_ thread: Int) {
            if case .poll = steps[thread] {
                isBellRung = false
                if alarm <= now { alarm = .distantFuture }
                schedule.polled([], at: now)
            }
            var work = LoopWork()
            steps[thread] = nil
            let step = schedule.next(for: thread, work: &work, at: now)
            if case .run = step, steps.contains(step) { Issue.record("two threads run one loop") }
            steps[thread] = step
            for job in work.jobs { job.run() }
            perform()
        }

        mutating func settle() { while let thread = runnable.first { step(thread) } }
    }

    private final class Count: Sendable { let value = Atomic(0) }

    @Test func everyTaskAndTimerRunsInAnyOrderOfThreads() {
        for seed in UInt64(1)...300 {
            var (model, random, added) = (Model(), SeededRandom(seed: seed), 0)
            let done = Count()
            for _ in 0..<Int.random(in: 1...300, using: &random) {
                let (loop, time) = (Int.random(in: 0..<4, using: &random), TimeAmount.microseconds(.random(in: 0...4000, using: &random)))
                let choice = Int.random(in: 0..<10, using: &random)
                switch choice {
                case 0, 1: model.schedule.queue.add(LoopWork.Job { done.value.add(1, ordering: .relaxed) }, to: loop)
                case 2:
                    model.schedule.timers.add(
                        LoopTimer(loop: loop, deadline: model.now + time) { _ in done.value.add(1, ordering: .relaxed) })
                case 3: model.schedule.threadsWanted = loop + 1
                case 4: model.schedule.replaceLongRuns(at: model.now)
                case 5: model.now = model.now + time
                default: if let thread = model.runnable.randomElement(using: &random) { model.step(thread) }
                }
                if choice <= 2 { added += 1 }
                if choice <= 4 { model.perform() }
            }
            model.settle()
            model.now = model.now + .seconds(1)
            model.settle()
            let count = done.value.load(ordering: .relaxed)
            #expect(count == added && model.steps.count { $0 == .poll(waits: true) } == 1, "seed \(seed)")
        }
    }

    @Test func oneThreadRunsAllCoresAndThenTheGatheringLoop() throws {
        var model = Model()
        model.settle()
        for loop in [3, 0, 1, 2] {
            model.schedule.queue.add(LoopWork.Job {}, to: loop)
            model.perform()
        }
        let thread = try #require(model.runnable.first)
        for loop in 0...3 {
            model.step(thread)
            #expect(model.steps[thread] == .run(loop: loop) && model.runnable == [thread])
        }
    }

    @Test func aBusyGatheringLoopAndBusyCoresTakeTurns() throws {
        var queue = RunQueue(gathers: [false, false, true])
        var order: [Int] = []
        for _ in 0..<6 {
            for loop in 0...2 { queue.add(LoopWork.Job {}, to: loop) }
            queue.endGathering()
            var work = LoopWork()
            let taken = queue.take(&work)
            let loop = try #require(taken)
            queue.finish(loop)
            order.append(loop)
        }
        #expect(order == [2, 0, 2, 1, 2, 0])
    }

    @Test func busyThreadsDoubleUpToTheProcessorsAndShrinkAfterAWhile() {
        var demand = ThreadDemand(threadsMax: 6)
        let threads = [0.7, 0.95, 1.9, 3.8, 6, 1, 1, 1, 0.7, 0.3, 0.3, 0.3].map { processors in
            demand.sample(processors: processors, hasBacklog: false)
            return demand.threads
        }
        #expect(threads == [1, 2, 4, 6, 6, 6, 6, 2, 2, 2, 2, 1])
    }

    @Test func shortRunsPostponeTheSupervisorButNeverPastTheCheckOfALongRun() {
        func time(_ milliseconds: Int64) -> NIODeadline { NIODeadline.uptimeNanoseconds(0) + TimeAmount.milliseconds(milliseconds) }
        var schedule = LoopSchedule(RunQueue(gathers: [false]), threads: 1)
        schedule.check = (time(5), time(100))
        for now in Int64(0)..<50 {
            _ = schedule.postponeCheck(at: time(now))
            #expect(schedule.check.at > time(now + 5) && schedule.check.at <= time(now + 10))
        }
        var idle = schedule
        for now in Int64(50)..<200 { _ = idle.postponeCheck(at: time(now)) }
        #expect(idle.check.at == time(100), "the sample of the load is due")

        var work = LoopWork()
        schedule.queue.add(LoopWork.Job {}, to: 0)
        schedule.polled([], at: time(50))
        let step = schedule.next(for: 0, work: &work, at: time(50))
        #expect(step == .run(loop: 0))
        for now in Int64(50)..<70 { _ = schedule.postponeCheck(at: time(now)) }
        #expect(schedule.check.at == time(60))
    }
}
