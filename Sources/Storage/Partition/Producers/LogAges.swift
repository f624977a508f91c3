import DequeModule
import Environment

/// Where a log ended at some times in the past, by its leader's own clock: what lies before such an end is at least as old. Records say nothing of
/// that, since their producers give them their times.
struct LogAges {
    private struct Mark {
        var at: Instant
        var end: Int64
    }

    private var marks = Deque<Mark>()

    /// - Parameter end: of the log that a new leader finds. Nobody knows how old that is, so it counts from now.
    init(end: Int64, at now: Instant) { marks.append(Mark(at: now, end: end)) }

    /// Marks per period whose end is asked for: that is told late by a sixteenth at most.
    private static let marksPerAge = 16

    /// Notes where the log ends, and forgets what says nothing new of ages up to `age`.
    mutating func note(end: Int64, at now: Instant, upTo age: Duration) {
        if let last = marks.last, last.end < end, now - last.at >= age / Self.marksPerAge { marks.append(Mark(at: now, end: end)) }
        while marks.count > 1, now - marks[1].at >= age { marks.removeFirst() }
    }

    /// Everything below this offset is at least as old; 0 if nothing is known to be.
    func end(atLeast age: Duration, before now: Instant) -> Int64 { marks.last { now - $0.at >= age }?.end ?? 0 }
}
