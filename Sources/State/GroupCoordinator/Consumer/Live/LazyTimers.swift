import Environment

/// One timer in ``LazyTimers``.
final class TimerSlot {
    fileprivate var armedAt: Instant?
}

/// Timers that are cheap to postpone. A timer that is armed again for a later time keeps its entry and fires early, so its owner must check
/// the real deadline and arm it again. Equal deadlines fire in the order in which they were armed.
struct LazyTimers<Target> {
    private var queue = TimeQueue<(slot: TimerSlot, target: Target)>()
    /// The number of entries that were cancelled or replaced.
    private var stale = 0

    /// When the next entry fires. That entry may be stale.
    var next: Instant? { queue.nextTime }

    mutating func arm(_ slot: TimerSlot, for target: Target, at deadline: Instant) {
        if let armedAt = slot.armedAt, armedAt <= deadline { return }
        cancel(slot)
        slot.armedAt = deadline
        queue.add((slot, target), at: deadline)
    }

    mutating func cancel(_ slot: TimerSlot) {
        guard slot.armedAt != nil else { return }
        slot.armedAt = nil
        stale += 1
        guard stale > 64, stale > queue.count / 2 else { return }
        queue.removeAll { deadline, entry in entry.slot.armedAt != deadline }
        stale = 0
    }

    /// Removes and returns the next timer that is due.
    mutating func due(at now: Instant) -> Target? {
        while let (deadline, entry) = queue.popFirst(through: now) {
            if entry.slot.armedAt == deadline {
                entry.slot.armedAt = nil
                return entry.target
            }
            stale = max(0, stale - 1)
        }
        return nil
    }
}
