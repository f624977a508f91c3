public import Environment

/// The result of one operation of a coordinator: records to log, responses to send, and effects for the host to perform.
public struct Decision<Record, Effect> {
    /// The leader's clock, for deadlines.
    public let now: Instant
    /// The wall-clock time, for timestamps in records.
    public let wallTime: WallTime
    /// The time by which a timer expires state: see `Clock.expiryTime`.
    public var expiryTime: WallTime
    /// A timer applies these to the timestamps of what it expires.
    public var corrections = ClockCorrections()
    /// The cluster's feature level. Records that require a higher level must not be logged yet.
    public let featureLevel: FeatureLevel
    /// To be replicated, in order, as one entry.
    @inlinable public var records: [Record] { logged }
    @usableFromInline var logged: [Record] = []
    /// To be sent in order once all records proposed so far, these included, are committed.
    @inlinable public var answers: [DeferredResponse] { given }
    @usableFromInline var given: [DeferredResponse] = []
    /// To be performed once all records proposed so far, these included, are committed.
    @inlinable public var effects: [Effect] { emitted.map(\.effect) }
    /// `position` is the number of answers that precede the effect.
    @usableFromInline var emitted: [(position: Int, effect: Effect)] = []
    /// To be performed without waiting for a commit.
    @inlinable public var immediateEffects: [Effect] { emittedImmediately }
    @usableFromInline var emittedImmediately: [Effect] = []
    /// Whether the answers leave only after a quorum has confirmed that this node leads. A deposed leader may not know it yet, and would
    /// answer from stale state. A decision with records needs no confirmation: their commit is one.
    @inlinable public var confirmsLeadership: Bool { needsCurrentState && logged.isEmpty }
    @usableFromInline var needsCurrentState = false

    @inlinable
    public init(now: Instant, wallTime: WallTime, featureLevel: FeatureLevel = .first) {
        self.now = now
        self.wallTime = wallTime
        expiryTime = wallTime
        self.featureLevel = featureLevel
    }

    @inlinable public mutating func log(_ record: Record) { logged.append(record) }

    @inlinable
    public mutating func respond<Value>(_ reply: @escaping Reply<Value>, _ value: Value) {
        needsCurrentState = true
        answerUnconfirmed(reply, value)
    }

    /// Answers without confirming leadership. Only for a frequent response that does no harm when it comes from a deposed leader.
    @inlinable
    public mutating func answerUnconfirmed<Value>(_ reply: @escaping Reply<Value>, _ value: Value) {
        given.append(DeferredResponse { error in reply(error.map { .failure($0) } ?? .success(value)) })
    }

    /// Adds an effect that is released like a response: after the commit, and in order with the responses. If this node loses leadership
    /// first, the effect is dropped. The logic must therefore be able to derive it again from the image.
    @inlinable
    public mutating func emit(_ effect: Effect) {
        needsCurrentState = true
        emitted.append((given.count, effect))
    }

    /// Adds an effect that is harmless even if the decision is never committed, such as a query. It is performed before the records are
    /// proposed, so its result must reach the shard later, and not from within the performer's call.
    @inlinable public mutating func emitImmediately(_ effect: Effect) { emittedImmediately.append(effect) }

    /// The answers and the effects in the order in which they were added, for the queue that waits for the commit.
    @inlinable
    func interleaveEffects(_ perform: @escaping (Effect) -> Void) -> [DeferredResponse] {
        var all = given
        for (position, effect) in emitted.reversed() {
            all.insert(DeferredResponse { error in if error == nil { perform(effect) } }, at: position)
        }
        return all
    }
}

/// A response that waits until the state that it is based on is committed. Called exactly once.
public struct DeferredResponse {
    @usableFromInline let give: (CoordinatorError?) -> Void

    @inlinable
    init(_ give: @escaping (CoordinatorError?) -> Void) { self.give = give }

    /// - Parameter error: why the decision did not, or may not have, taken effect; nil if it is committed.
    @inlinable public func callAsFunction(_ error: CoordinatorError? = nil) { give(error) }
}
