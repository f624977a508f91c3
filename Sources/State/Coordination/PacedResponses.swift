import DequeModule
public import Environment

/// Tracks whether the deadline of any shard of a core has changed, so that most turns do not have to poll every shard.
public final class DeadlineChanges {
    /// Whether a deadline may have changed since the last poll.
    public var haveChanged = true
    /// The earliest deadline at the last poll; nil if there was none.
    public var earliest: Instant?

    public init() {}
}

/// Sends the responses of large decisions in slices.
///
/// A client sends its next request as soon as it gets a response. Responding to a thousand members of a rebalance at once would saturate
/// all cores and delay every other client. The rate that a core can sustain depends on the machine and its load, so the pace adapts: the
/// later the core gets to a slice, the longer the pause before the next one.
@usableFromInline
struct PacedResponses {
    /// A decision with at most this many responses is not paced.
    @usableFromInline static let togetherMax = 32
    private static let sliceCount = 16
    private static let pause: Duration = .microseconds(2500)
    private static let pauseMax: Duration = .milliseconds(20)

    private var waiting = Deque<DeferredResponse>()
    private var next = Instant(nanoseconds: 0)
    /// Whether responses have been waiting since the last slice was sent. Only then does time past ``next`` count as lateness.
    private var isUnderWay = false

    @usableFromInline
    init() {}

    /// When the next slice may be sent; nil if nothing is waiting.
    @usableFromInline var due: Instant? { waiting.isEmpty ? nil : next }

    @usableFromInline
    mutating func add(_ responses: [DeferredResponse]) { waiting.append(contentsOf: responses) }

    /// Returns the next slice if it is due. The caller sends it, because sending a response may add further responses to this queue.
    @usableFromInline
    mutating func take(at now: Instant) -> [DeferredResponse] {
        guard !waiting.isEmpty, next <= now else { return [] }
        let late: Duration = isUnderWay ? now - next : .zero
        next = now + min(Self.pause + late * 4, Self.pauseMax)
        let slice = Array(waiting.prefix(Self.sliceCount))
        waiting.removeFirst(slice.count)
        isUnderWay = !waiting.isEmpty
        return slice
    }
}
