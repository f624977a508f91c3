import DequeModule
public import Environment

/// Whether some shard of a core wants to be called at another time than before: most turns need not ask all of them.
public final class DeadlineChanges {
    public var areThere = true
    /// The earliest deadline when they were asked last; nil: there was none.
    public var earliest: Instant?

    public init() {}
}

/// Answers of large decisions, which leave slice by slice.
///
/// Whoever is answered asks the next thing at once: a thousand members of a rebalance, answered together, would keep all cores busy, and everybody else
/// would wait behind them. How many requests a core can take beside the others' depends on the machine and on what else it does. It shows in how late the
/// core comes to a slice: the later, the longer the next one waits.
@usableFromInline
struct PacedAnswers {
    /// Answers that may leave together: a decision with no more is not paced.
    @usableFromInline static let togetherMax = 32
    private static let sliceCount = 16
    private static let pause: Duration = .microseconds(2500)
    private static let pauseMax: Duration = .milliseconds(20)

    private var waiting = Deque<DecisionAnswer>()
    private var next = Instant(nanoseconds: 0)
    /// Whether a slice left before ``next`` was set and others have waited since: only then a core that comes later is late.
    private var isUnderWay = false

    @usableFromInline
    init() {}

    /// When the next slice may leave; nil: there is none.
    @usableFromInline var due: Instant? { waiting.isEmpty ? nil : next }

    @usableFromInline
    mutating func add(_ answers: [DecisionAnswer]) { waiting.append(contentsOf: answers) }

    /// The next slice, if it is due: for the caller to give, since answers may bring others.
    @usableFromInline
    mutating func take(at now: Instant) -> [DecisionAnswer] {
        guard !waiting.isEmpty, next <= now else { return [] }
        let late: Duration = isUnderWay ? now - next : .zero
        next = now + min(Self.pause + late * 4, Self.pauseMax)
        let slice = Array(waiting.prefix(Self.sliceCount))
        waiting.removeFirst(slice.count)
        isUnderWay = !waiting.isEmpty
        return slice
    }
}
