import ClusterMetadata
import Environment
import KafkaProtocol
import Replication

/// Forwards the requests of single-address listeners that need a leader or a coordinator, and those of a ``CoordinatorRelay``.
/// Confined to its core.
final class Forwarder {
    let runtime: CoreRuntime
    let localNode: LocalNode
    let liveCluster: LiveCluster
    let forwardingPeers: ForwardingPeers
    let pauses: PauseWatch
    let cluster: ClusterState
    let links: ForwardingLinks
    private let workers: RequestWorkers
    private let accessControl: AccessControl
    private let router: Router
    private let decodingLimits: DecodingLimits
    /// False once the node is about to stop.
    var relaysMembers = true

    init(
        runtime: CoreRuntime, localNode: LocalNode, liveCluster: LiveCluster, forwardingPeers: ForwardingPeers, pauses: PauseWatch,
        cluster: ClusterState, links: ForwardingLinks, workers: RequestWorkers, accessControl: AccessControl,
        router: Router, decodingLimits: DecodingLimits
    ) {
        self.runtime = runtime
        self.cluster = cluster
        self.links = links
        self.localNode = localNode
        self.liveCluster = liveCluster
        self.forwardingPeers = forwardingPeers
        self.pauses = pauses
        self.workers = workers
        self.accessControl = accessControl
        self.router = router
        self.decodingLimits = decodingLimits
    }

    /// The node that serves a destination now; nil if none is known.
    func server(of destination: Destination) -> NodeID? {
        switch destination {
        case .partition(let partition):
            (liveCluster.leader(of: partition.group) ?? liveCluster.readOnlyReplica(of: partition, cluster.presence))?.node
        case .shard(let shard): liveCluster.leader(of: shard)?.node
        case .node(let node): liveCluster.isLost(node) ? nil : node
        }
    }

    /// - Returns: false if this node's own handler is to serve the request.
    func forward(_ request: Request) -> Bool {
        if let session = request.connection.forwarding { return forward(request, in: session) }
        return CoordinatorRelay.forward(request, with: self)
    }

    /// Forwards a request that this node's own handler has begun to serve.
    /// - Returns: false if that handler must still respond.
    func takeOver(_ request: Request, in session: ForwardingSession) -> Bool {
        // The serving node authorizes the whole request again.
        let additions = request.context.additions
        request.context.additions = additions.filter(\.isAudit)
        if forwardByRule(request, in: session) { return true }
        request.context.additions = additions
        return false
    }

    private func forward(_ request: Request, in session: ForwardingSession) -> Bool {
        session.releaseHeldHeartbeat()
        return forwardByRule(request, in: session)
    }

    /// - Returns: false if the rule of the request's API leaves it to this node's own handler.
    func forwardByRule(_ request: Request, in session: ForwardingSession) -> Bool {
        guard let rule = router.forwarding(of: request.apiKey), let forward = rule.forward else { return false }
        if rule.carriesMembers { session.carriesMembers = true }
        let partitions = PartitionPlans(request: request, metadata: cluster.metadata, localNode: localNode)
        let coordinators = CoordinatorPlans(request: request, metadata: cluster.metadata, workers: workers)
        return forward(
            ForwardingPlanner(
                forwarder: self, request: request, session: session, audit: rule.audit, partitions: partitions, coordinators: coordinators))
    }

    /// This node, and the others that a direct listener would list. If one of them is unreachable, the client gets an error instead of a
    /// list that may be incomplete. A node whose process has ended leads nothing.
    var servingNodes: [NodeID] {
        let presence = cluster.presence
        let unlisted = cluster.unlistedNodes
        let others = cluster.metadata.nodes.keys.filter { $0 != localNode.id && !unlisted.contains($0) && !presence.gone.contains($0) }
        return (others + [localNode.id]).sorted()
    }

    func start<Message, Outcome>(
        _ request: Request, in session: ForwardingSession, audit: ForwardingRule.Audit?,
        _ makePlan: (Message) -> RequestPlan<Message, Outcome>?
    ) -> Bool {
        let message: Message
        do throws(ProtocolError) {
            message = try Message.decode(prefixOf: request.body, version: request.version, limits: decodingLimits)
        } catch {
            request.connection.close(CloseReason(error, decoding: request))
            return true
        }
        // The handler rejects a request with too many names, and responds to an empty one.
        guard let plan = makePlan(message), !plan.parts.isEmpty, plan.parts.count <= localNode.limits.connections.requestWorkMax else {
            return false
        }
        audit?(message, request, accessControl)
        session.queues.add(ForwardedRequest(request, plan, in: session), parts: plan.parts)
        return true
    }
}
