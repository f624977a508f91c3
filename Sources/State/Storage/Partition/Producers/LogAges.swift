import DequeModule
import Environment

/// Samples of the log end offset, timed by the leader's clock. The records below a sample are at least as old as the sample. Record
/// timestamps cannot give that age, because producers choose them.
struct LogAges {
    private struct Mark {
        var at: Instant
        var end: Int64
    }

    private var marks = Deque<Mark>()

    /// - Parameter end: the log end offset when the leadership begins. The age of those records is unknown, so it counts from now.
    init(end: Int64, at now: Instant) { marks.append(Mark(at: now, end: end)) }

    /// The number of samples per `age`. An age is therefore underestimated by about a sixteenth of `age` at most.
    private static let marksPerAge = 16

    /// Samples the log end offset, and drops the samples that are not needed for ages up to `age`.
    mutating func note(end: Int64, at now: Instant, upTo age: Duration) {
        if let last = marks.last, last.end < end, now - last.at >= age / Self.marksPerAge { marks.append(Mark(at: now, end: end)) }
        while marks.count > 1, now - marks[1].at >= age { marks.removeFirst() }
    }

    /// The offset below which all records are at least `age` old; 0 if no record is known to be that old.
    func end(atLeast age: Duration, before now: Instant) -> Int64 { marks.last { now - $0.at >= age }?.end ?? 0 }
}
