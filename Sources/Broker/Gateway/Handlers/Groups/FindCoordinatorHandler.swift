import Authorization
import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import PeerCalls

/// FindCoordinator, v0-v6: the node that leads the shard of a group or of a transactional id.
///
/// - v1: transactions too; throttle time, error message.
/// - v3: flexible.
/// - v4: many keys at once (KIP-699).
/// - v6: Kafka's internal share coordinator. Partitions keep that state here, so the key type is rejected as unknown.
///
/// Waits briefly for shards without a leader, because a client's back-off is longer than an election.
struct FindCoordinatorHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...6
    static let forwarding = ForwardingRule.never

    let runtime: CoreRuntime
    let localNode: LocalNode
    let liveCluster: LiveCluster
    let peerClient: any PeerClient
    let cluster: ClusterState
    let leaderWaits: LeaderWaits

    private static let group: Int8 = 0
    private static let transaction: Int8 = 1

    private typealias Coordinator = FindCoordinatorResponse.Coordinator

    static func admit(_ message: inout FindCoordinatorRequest, for access: Access) -> Admission<FindCoordinatorResponse> {
        let isOfGroups = message.keyType == group
        let code: ErrorCode = isOfGroups ? .groupAuthorizationFailed : .transactionalIdAuthorizationFailed
        // `handle` rejects other key types.
        guard isOfGroups || message.keyType == transaction else { return .served }
        let type: ResourceType = isOfGroups ? .group : .transactionalID
        guard access.request.version >= 4 else {
            guard !access.allows(.describe, on: type, message.key) else { return .served }
            return .refused(response(of: [failure(message.key, code, code.message)], access.request.version))
        }
        return .without(access.withhold(from: &message.coordinatorKeys, .describe, on: type, name: \.self)) { answer, withheld in
            let denied = failures(withheld, code, code.message)
            answer.coordinators = answer.coordinators.isEmpty ? denied : answer.coordinators + denied
        }
    }

    func handle(_ message: FindCoordinatorRequest, _ request: Request) {
        let keys = request.version >= 4 ? message.coordinatorKeys : [message.key]
        guard request.context.take(work: keys.count) else {
            return Self.respond(Self.failures(keys, .policyViolation, ErrorCode.policyViolation.message), request)
        }
        guard let placement = Self.placement(message.keyType, cluster.metadata) else {
            let (code, text) = refusal(message.keyType)
            request.context.refusedNames.count += keys.count
            return Self.respond(Self.failures(keys, code, text), request)
        }
        if let broker = cluster.singleBroker(for: request) {
            return Self.respond(keys.map { Self.found($0, broker.record.id, broker.endpoint) }, request)
        }
        let shards = Distinct(keys.map { placement.group(for: $0) })
        let deadline = runtime.now + localNode.limits.groups.electionWaitMax
        LeaderCheck(
            shards.elements, until: deadline, runtime: runtime, localNode: localNode, liveCluster: liveCluster, peerClient: peerClient,
            leaderWaits: leaderWaits
        ) {
            let leaders = liveCluster.leaders(of: shards.elements)
            if leaders.contains(nil), cluster.isCutOff(from: [placement.replicas]) { return request.turnAway() }
            let excluded = cluster.metadata.nodesServingNoClient
            let coordinators = zip(keys, shards.places).map { key, place -> Coordinator in
                guard let node = leaders[place]?.node, !excluded.contains(node),
                    let endpoint = cluster.metadata.nodes[node]?.endpoint(listener: request.context.listener.rawValue)
                else { return Self.failure(key, .coordinatorNotAvailable, "The coordinator has no known leader") }
                return Self.found(key, node, endpoint)
            }
            Self.respond(coordinators, request)
        }.start()
    }

    private static func placement(_ keyType: Int8, _ metadata: MetadataImage) -> ShardPlacement? {
        switch keyType {
        case group: metadata.shards
        case transaction: metadata.transactionShards
        default: nil
        }
    }

    private func refusal(_ keyType: Int8) -> (ErrorCode, String?) {
        let code: ErrorCode =
            switch keyType {
            case Self.group: .coordinatorNotAvailable
            case Self.transaction: cluster.metadata.transactionRefusal ?? .coordinatorNotAvailable
            default: .invalidRequest
            }
        guard code == .transactionalIdAuthorizationFailed else { return (code, code.message) }
        return (code, "Transactions are available once every node runs a release that supports them: see martlet cluster status")
    }

    private static func found(_ key: String, _ node: NodeID, _ endpoint: Endpoint) -> Coordinator {
        .with {
            $0.key = key
            $0.nodeId = node.rawValue
            $0.host = endpoint.host
            $0.port = Int32(endpoint.port)
        }
    }

    private static func failure(_ key: String, _ code: ErrorCode, _ text: String?) -> Coordinator {
        .with {
            $0.key = key
            $0.nodeId = -1
            $0.port = -1
            $0.errorCode = code
            $0.errorMessage = text
        }
    }

    /// Only the first 1,000 have the text, which would otherwise be most of a very large response.
    private static func failures(_ keys: [String], _ code: ErrorCode, _ text: String?) -> [Coordinator] {
        keys.indices.map { failure(keys[$0], code, $0 < 1000 ? text : nil) }
    }

    private static func respond(_ coordinators: [Coordinator], _ request: Request) {
        request.respond(response(of: coordinators, request.version))
    }

    private static func response(of coordinators: [Coordinator], _ version: Int16) -> FindCoordinatorResponse {
        .with {
            guard version < 4 else {
                $0.coordinators = coordinators
                return
            }
            guard let only = coordinators.first else { return }
            $0.errorCode = only.errorCode
            // Kafka returns this message on success, but only before v4.
            $0.errorMessage = only.errorCode == .none ? "NONE" : only.errorMessage
            $0.nodeId = only.nodeId
            $0.host = only.host
            $0.port = only.port
        }
    }
}
