import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import Replication

/// Forwards the requests of single-address listeners that need a leader or a coordinator. Confined to its core.
final class Forwarder {
    let runtime: CoreRuntime
    let shared: GatewayShared
    let cluster: ClusterState
    let links: ForwardingLinks
    private let workers: RequestWorkers
    private let decodingLimits: DecodingLimits

    init(
        runtime: CoreRuntime, shared: GatewayShared, cluster: ClusterState, links: ForwardingLinks, workers: RequestWorkers,
        decodingLimits: DecodingLimits
    ) {
        (self.runtime, self.shared, self.cluster, self.links) = (runtime, shared, cluster, links)
        (self.workers, self.decodingLimits) = (workers, decodingLimits)
    }

    /// The node that serves a destination now; nil if none is known.
    func server(of destination: Destination) -> NodeID? {
        switch destination {
        case .partition(let partition):
            (shared.leaders.leader(of: partition.group) ?? shared.leaders.readOnlyReplica(of: partition, cluster.presence))?.node
        case .shard(let shard): shared.leaders.leader(of: shard)?.node
        case .node(let node): shared.nodes.isLost(node) ? nil : node
        }
    }

    /// - Returns: false if this node's own handler is to serve the request.
    func forward(_ request: Request) -> Bool { request.connection.forwarding.map { forward(request, in: $0) } ?? false }

    private func forward(_ request: Request, in session: ForwardingSession) -> Bool {
        session.releaseHeldHeartbeat()
        guard request.apiKey == .apiVersions || cluster.expects(.forwarding) else {
            request.connection.close(
                .server(
                    "the single-address listener \(request.context.listener) serves no client until all nodes run a release with feature "
                        + "level \(FeatureLevel.forwarding): see martlet cluster status"))
            return true
        }
        let partitions = PartitionPlans(request: request, metadata: cluster.metadata, shared: shared)
        let coordinators = CoordinatorPlans(request: request, metadata: cluster.metadata, workers: workers)
        func start<Message, Outcome>(_ makePlan: (Message) -> RequestPlan<Message, Outcome>?) -> Bool {
            self.start(request, in: session, makePlan)
        }
        if Self.memberAPIs.contains(request.apiKey) { session.carriesMembers = true }
        switch request.apiKey {
        case .produce: return start(partitions.produce)
        case .listOffsets: return start(partitions.listOffsets)
        case .offsetForLeaderEpoch: return start(partitions.offsetForLeaderEpoch)
        case .deleteRecords: return start(partitions.deleteRecords)
        case .describeProducers: return start(partitions.describeProducers)
        case .writeTxnMarkers: return start(partitions.writeTxnMarkers)
        case .describeLogDirs: return start { (message: DescribeLogDirsRequest) in partitions.describeLogDirs(message, from: servingNodes) }
        case .joinGroup: return start(coordinators.joinGroup)
        case .syncGroup: return start(coordinators.syncGroup)
        case .heartbeat: return start(coordinators.heartbeat)
        case .leaveGroup: return start(coordinators.leaveGroup)
        case .consumerGroupHeartbeat:
            return start { (message: ConsumerGroupHeartbeatRequest) in coordinators.consumerGroupHeartbeat(message, in: session) }
        case .offsetCommit: return start(coordinators.offsetCommit)
        case .txnOffsetCommit: return start(coordinators.txnOffsetCommit)
        case .offsetDelete: return start(coordinators.offsetDelete)
        case .offsetFetch: return request.version < 8 ? start(coordinators.offsetFetchOfOneGroup) : start(coordinators.offsetFetch)
        case .describeGroups: return start(coordinators.describeGroups)
        case .consumerGroupDescribe: return start(coordinators.consumerGroupDescribe)
        case .deleteGroups: return start(coordinators.deleteGroups)
        case .listGroups: return start { (message: ListGroupsRequest) in coordinators.listGroups(message, from: servingNodes) }
        case .initProducerId: return start(coordinators.initProducerID)
        case .addPartitionsToTxn: return start(coordinators.addPartitionsToTxn)
        case .addOffsetsToTxn: return start(coordinators.addOffsetsToTxn)
        case .endTxn: return start(coordinators.endTxn)
        case .describeTransactions: return start(coordinators.describeTransactions)
        case .listTransactions:
            return start { (message: ListTransactionsRequest) in coordinators.listTransactions(message, from: servingNodes) }
        // Every node serves the other APIs on any listener. A fetch forwards only some of its partitions: see `LeaderReads`.
        default: return false
        }
    }

    private static let memberAPIs: [ApiKey] = [.joinGroup, .syncGroup, .heartbeat, .consumerGroupHeartbeat]

    /// This node, and the others that a direct listener would list. If one of them is unreachable, the client gets an error instead of a
    /// list that may be incomplete. A node whose process has ended leads nothing.
    private var servingNodes: [NodeID] {
        let (presence, unlisted) = (cluster.presence, cluster.unlistedNodes)
        let others = cluster.metadata.nodes.keys.filter { $0 != shared.node && !unlisted.contains($0) && !presence.gone.contains($0) }
        return (others + [shared.node]).sorted()
    }

    private func start<Message, Outcome>(
        _ request: Request, in session: ForwardingSession, _ makePlan: (Message) -> RequestPlan<Message, Outcome>?
    ) -> Bool {
        let message: Message
        do throws(ProtocolError) {
            message = try Message.decode(prefixOf: request.body, version: request.version, limits: decodingLimits)
        } catch {
            request.connection.close(CloseReason(error, decoding: request))
            return true
        }
        // The handler rejects a request with too many names, and responds to an empty one.
        guard let plan = makePlan(message), !plan.parts.isEmpty, plan.parts.count <= shared.limits.connections.requestWorkMax else {
            return false
        }
        session.queues.add(ForwardedRequest(request, plan, in: session), parts: plan.parts)
        return true
    }
}
