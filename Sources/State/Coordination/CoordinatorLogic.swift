public import Environment
import Raft
public import Replication

/// The coordinator logic of a shard, active while this node leads the shard. It is synchronous and uses no clock, disk or network. Confined
/// to the core that owns the shard.
///
/// It keeps the *pending* image, which includes all proposed records, and the leader-only state (parked requests, deadlines). An operation
/// reads both. It replays each new record on the pending image and then passes it to ``Decision/log(_:)``.
public protocol CoordinatorLogic: AnyObject {
    associatedtype Image: CoordinatorImage
    /// What a decision may ask the host to do outside the shard. An ``EffectPerformer`` does it.
    associatedtype Effect

    /// The image once everything proposed is committed. Only records change it.
    var image: Image { get }

    /// Called when this node becomes the leader and may serve requests. Sets up the timeouts for everything in the image.
    func lead(_ image: Image, at now: Instant, in cluster: any ClusterContext)

    /// Called when this node loses leadership, or a decision could not be proposed. Fails every parked request with `error` and drops all
    /// state that was not logged.
    func resign(_ error: CoordinatorError)

    /// The tables that ``resign(_:)`` drops and that may be large. The shard has a worker thread free them.
    var largeTables: any Sendable { get }

    /// The latest time at which ``timePassed(topics:_:)`` must be called; nil if there is no deadline. Must be cheap: it is read often.
    var nextDeadline: Instant? { get }

    /// Handles session timeouts, rebalance timeouts and expiry. The work per call is bounded, and ``nextDeadline`` reflects what remains.
    func timePassed(topics: any TopicView, _ decision: inout Decision<Image.Record, Effect>)
}

extension CoordinatorLogic {
    public var largeTables: any Sendable { image }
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
    /// Leadership was lost before the result was known. The request may or may not have taken effect.
    case outcomeUnknown
    /// Free disk space is below the reserve, or too much is waiting to be committed. Nothing was done, and the request may be retried.
    case overloaded
    /// This node is shutting down.
    case stopping
}

/// Receives a request's response exactly once, after all state that the response is based on is committed.
public typealias Reply<Value> = (Result<Value, CoordinatorError>) -> Void

extension CoordinatorError {
    @usableFromInline
    init(_ refused: ProposalRefused) {
        self =
            switch refused {
            case .diskFull, .raft(.uncommittedBytesLimit): .overloaded
            case .raft(.notLeader(let hint)): .notCoordinator(leader: hint?.node)
            // Give no leader hint during a transfer: the target does not lead yet, and the transfer may fail.
            case .raft(.transferring): .notCoordinator(leader: nil)
            }
    }
}
