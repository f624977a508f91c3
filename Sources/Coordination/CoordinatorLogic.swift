public import Environment

/// What decides for a shard while this node leads it: synchronous, without clock, disk or network. Confined to the core that owns the shard.
///
/// It keeps the *pending* image (all that was proposed) and what only a leader knows (parked requests, deadlines). An operation reads both, and
/// logs records by ``Decision/log(_:)`` right after replaying them on the pending image.
public protocol CoordinatorLogic: AnyObject {
    associatedtype Image: CoordinatorImage
    /// What a decision may ask the host to do outside the shard. An ``EffectPerformer`` does it.
    associatedtype Effect

    /// The image once everything proposed is committed. Only records change it.
    var image: Image { get }

    /// This node leads from now on: it may serve. What the image holds gets full timeouts.
    func lead(_ image: Image, at now: Instant, in cluster: any ClusterContext)

    /// This node no longer leads, or what it decided could not be proposed: answers every parked request with `error` and forgets all that was
    /// not logged.
    func resign(_ error: CoordinatorError)

    /// When ``timePassed(topics:_:)`` wants to be called at the latest; nil: never. Cheap: asked every turn.
    var nextDeadline: Instant? { get }

    /// Decides what time decides: sessions, rebalance timeouts, expiry. Bounded work; what is left over shows in ``nextDeadline``.
    func timePassed(topics: any TopicView, _ decision: inout Decision<Image.Record, Effect>)
}

/// The cluster's topics as this node knows them. It may lag behind the controller.
public protocol TopicView {
    func hasTopic(_ name: String) -> Bool
}

/// What a coordinator may read about the cluster outside its shard. The logic gets it as an argument and does not keep it.
public protocol ClusterContext: TopicView {
    /// Whether a node became unresponsive a moment ago. Clients may still be waiting for that node's responses.
    var hasSilentPeer: Bool { get }
}

/// Performs the effects of a shard's decisions. The shard owns its performer.
public protocol EffectPerformer<Logic> {
    associatedtype Logic: CoordinatorLogic

    /// - Parameter shard: receives the effect's result, if it has one, as a new operation.
    func perform(_ effect: Logic.Effect, of shard: CoordinatorShard<Logic>)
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
