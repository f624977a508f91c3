import DequeModule
import NIOCore
import Synchronization

/// A task that a loop runs at a deadline.
final class LoopTimer: Sendable {
    let loop: Int
    let deadline: NIODeadline
    /// Gets false if the pool has stopped before the deadline.
    private let task: @Sendable (_ isDue: Bool) -> Void
    let isCancelled = Atomic(false)

    init(loop: Int, deadline: NIODeadline, _ task: @escaping @Sendable (_ isDue: Bool) -> Void) {
        self.loop = loop
        self.deadline = deadline
        self.task = task
    }

    func run(isDue: Bool) { if !isCancelled.load(ordering: .acquiring) { task(isDue) } }
}

/// The timers of all loops, by deadline. Most are added and removed near an end, where that is cheap.
struct LoopTimers {
    private var timers: Deque<LoopTimer> = []

    var next: NIODeadline { timers.first?.deadline ?? .distantFuture }

    mutating func add(_ timer: LoopTimer) { timers.insert(timer, at: index(after: timer.deadline)) }

    mutating func remove(_ timer: LoopTimer) {
        for index in (0..<index(after: timer.deadline)).reversed() {
            guard timers[index].deadline == timer.deadline else { return }
            if timers[index] === timer { return timers.removeSubrange(index..<index + 1) }
        }
    }

    mutating func take(dueAt now: NIODeadline) -> LoopTimer? { next <= now ? timers.popFirst() : nil }

    private func index(after deadline: NIODeadline) -> Int {
        var low = 0
        var high = timers.count
        while low < high {
            let middle = (low + high) / 2
            if timers[middle].deadline <= deadline { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
