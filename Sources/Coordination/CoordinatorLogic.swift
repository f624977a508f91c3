public import Environment

/// What decides for a shard while this node leads it: synchronous, without clock, disk or network. Confined to the core that owns the shard.
///
/// It keeps the *pending* image (all that was proposed) and what only a leader knows (parked requests, deadlines). An operation reads both, and
/// logs records by ``Decision/log(_:)`` right after replaying them on the pending image.
public protocol CoordinatorLogic: AnyObject {
    associatedtype Image: CoordinatorImage

    /// The image once everything proposed is committed. Only records change it.
    var image: Image { get }

    /// This node leads from now on: it may serve. What the image holds gets full timeouts.
    func lead(_ image: Image, at now: Instant)

    /// This node no longer leads, or what it decided could not be proposed: answers every parked request with `error` and forgets all that was
    /// not logged.
    func resign(_ error: CoordinatorError)

    /// When ``timePassed(_:)`` wants to be called at the latest; nil: never. Cheap: asked every turn.
    var nextDeadline: Instant? { get }

    /// Decides what time decides: sessions, rebalance timeouts, expiry. Bounded work; what is left over shows in ``nextDeadline``.
    func timePassed(_ decision: inout Decision<Image.Record>)
}

/// Why a coordinator did not answer a request itself.
public enum CoordinatorError: Error, Hashable, Sendable {
    /// Another node leads the shard (nil: none is known). Nothing was done.
    case notCoordinator(leader: NodeID?)
    /// Leadership was lost before the outcome was known: what was asked may have been done.
    case outcomeUnknown
    /// The disk is below its reserve, or too much waits to be committed. Nothing was done; it may be tried again.
    case overloaded
    /// This node is closing.
    case stopping
}

/// Gets a request's answer, exactly once, when everything that the answer has seen is committed.
public typealias Reply<Value> = (Result<Value, CoordinatorError>) -> Void

/// What one operation of a coordinator came to.
public struct Decision<Record> {
    /// The leader's clock, for deadlines.
    public let now: Instant
    /// The time of day, for what is logged.
    public let wallTime: WallTime
    /// The cluster's: what came with a later one must not be logged yet.
    public let featureLevel: Int16
    /// To be replicated, in order, as one entry.
    @inlinable public var records: [Record] { logged }
    @usableFromInline var logged: [Record] = []
    /// To be given in order once all records proposed so far, these included, are committed.
    @inlinable public var answers: [DecisionAnswer] { given }
    @usableFromInline var given: [DecisionAnswer] = []
    /// Whether the answers leave only after a quorum has confirmed that this node leads. A deposed leader may not know it yet, and would answer from
    /// stale state. A decision with records needs no confirmation: their commit is one.
    @inlinable public var confirmsLeadership: Bool { needsCurrentState && logged.isEmpty }
    @usableFromInline var needsCurrentState = false

    @inlinable
    public init(now: Instant, wallTime: WallTime, featureLevel: Int16 = 1) {
        self.now = now
        self.wallTime = wallTime
        self.featureLevel = featureLevel
    }

    @inlinable public mutating func log(_ record: Record) { logged.append(record) }

    @inlinable
    public mutating func answer<Value>(_ reply: @escaping Reply<Value>, _ value: Value) {
        needsCurrentState = true
        answerUnconfirmed(reply, value)
    }

    /// Answers without confirming leadership. Only for a frequent response that does no harm when it comes from a deposed leader.
    @inlinable
    public mutating func answerUnconfirmed<Value>(_ reply: @escaping Reply<Value>, _ value: Value) {
        given.append(DecisionAnswer { error in reply(error.map { .failure($0) } ?? .success(value)) })
    }
}

/// An answer that waits for what it has seen to be committed. Called exactly once.
public struct DecisionAnswer {
    @usableFromInline let give: (CoordinatorError?) -> Void

    @inlinable
    init(_ give: @escaping (CoordinatorError?) -> Void) { self.give = give }

    /// - Parameter error: why what was decided did not come to be, or may not have; nil: it is committed.
    @inlinable public func callAsFunction(_ error: CoordinatorError? = nil) { give(error) }
}
