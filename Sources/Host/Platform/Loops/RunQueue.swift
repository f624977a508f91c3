import DequeModule
import NIOCore

/// What a loop does in one run: first the events of its sockets, then its tasks.
struct LoopWork {
    /// A struct, because an array of bare closures allocates a wrapper for each.
    struct Job { var run: @Sendable () -> Void }

    var events: [SocketEvent] = []
    var jobs: [Job] = []
}

/// The work that waits for each loop, and the order in which the loops get a thread. No loop is given to two threads at a time.
struct RunQueue {
    private struct Slot {
        let gathers: Bool
        var work = LoopWork()
        /// Whether the loop is queued or running.
        var isScheduled = false
    }

    private var slots: [Slot]
    private var ready: Deque<Int> = []
    private var gathering: Deque<Int> = []
    private var wasLastGathering = false

    /// - Parameter gathers: for each loop, whether its tasks wait until the other loops have nothing to do. Such a loop passes on what the
    ///   others have produced, and then needs one system call for all of them.
    init(gathers: [Bool]) { slots = gathers.map { Slot(gathers: $0) } }

    var isEmpty: Bool { ready.isEmpty && gathering.isEmpty }

    mutating func add(_ job: LoopWork.Job, to loop: Int) {
        slots[loop].work.jobs.append(job)
        schedule(loop)
    }

    mutating func add(_ event: SocketEvent, to loop: Int) {
        slots[loop].work.events.append(event)
        schedule(loop)
    }

    /// Lets the gathering loops run next, so that busy loops cannot starve them. If one has just run, another loop goes first.
    mutating func endGathering() {
        let place = wasLastGathering && !ready.isEmpty ? 1 : 0
        while let loop = gathering.popLast() { ready.insert(loop, at: place) }
    }

    /// Takes the next loop, until ``finish(_:)``.
    /// - Parameter work: must be empty, and gets the loop's work.
    mutating func take(_ work: inout LoopWork) -> Int? {
        guard let loop = ready.popFirst() ?? gathering.popFirst() else { return nil }
        wasLastGathering = slots[loop].gathers
        swap(&work, &slots[loop].work)
        return loop
    }

    mutating func finish(_ loop: Int) {
        slots[loop].isScheduled = false
        if !slots[loop].work.jobs.isEmpty || !slots[loop].work.events.isEmpty { schedule(loop) }
    }

    private mutating func schedule(_ loop: Int) {
        guard !slots[loop].isScheduled else { return }
        slots[loop].isScheduled = true
        if slots[loop].gathers, slots[loop].work.events.isEmpty { gathering.append(loop) } else { ready.append(loop) }
    }
}
