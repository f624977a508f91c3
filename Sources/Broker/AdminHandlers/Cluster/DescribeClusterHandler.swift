import SchemaRegistry
import NIOCore
import ClusterHealth
import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Quotas
import TieredStorage

/// DescribeCluster, v0-v2 (KIP-700).
///
/// - v1: brokers or controllers (KIP-919). Every Martlet node is both, and has only broker endpoints.
/// - v2: on request, also fenced brokers (KIP-1073): nodes that have long been unresponsive, or that serve no client.
/// - On request: this node's own status (`IncludeNode`, a Martlet extension).
/// - On request: serves a request of the schema registry's REST API instead (`RegistryTarget`, a Martlet extension).
/// - On request: runs an operation on the links to other clusters instead (`MirrorRequest`, a Martlet extension).
/// - On request: begins or continues a flush of the archive (`ArchiveFlushId`, a Martlet extension).
struct DescribeClusterHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...2
    static let forwarding = ForwardingRule.never

    let localNode: LocalNode
    let liveCluster: LiveCluster
    let meter: QuotaMeter
    let refusals: Refusals
    let archive: ArchiveStanding
    let health: NodeHealth
    let cluster: ClusterState
    let accessControl: AccessControl
    let registry: RegistryGate
    let runtime: CoreRuntime
    let mirrors: MirrorRequests

    static func admit(_ message: inout DescribeClusterRequest, for access: Access) -> Admission<DescribeClusterResponse> {
        // Any client may see the nodes' addresses, but a node's status requires Describe on the cluster.
        if message.includeNode, !access.allowsOnCluster(.describe) { message.includeNode = false }
        guard message.archiveFlushId == 0 || access.allowsOnCluster(.alter) else {
            return .refused(DescribeClusterResponse.with { $0.errorCode = .clusterAuthorizationFailed })
        }
        return .served
    }

    func handle(_ message: DescribeClusterRequest, _ request: Request) {
        if registry.isEnabled, !message.registryTarget.isEmpty { return serveRegistry(message, request) }
        if message.mirrorRequest.readableBytes > 0 {
            return mirrors.serve(message.mirrorRequest, request, access: accessControl.access(of: request))
        }
        var response = DescribeClusterResponse()
        switch message.endpointType {
        case 1: break
        case 2:
            return Self.refuse(.mismatchedEndpointType, "This is an endpoint of type BROKER; Martlet has no other endpoint type", request)
        default: return Self.refuse(.unsupportedEndpointType, "Unsupported endpoint type \(message.endpointType)", request)
        }
        response.clusterId = "\(cluster.metadata.clusterID)"
        response.controllerId = cluster.controller(listedFor: request)
        response.brokers = cluster.nodes(listedFor: request, withAbsent: message.includeFencedBrokers).map { node in
            .with {
                $0.brokerId = node.record.id.rawValue
                $0.host = node.endpoint.host
                $0.port = Int32(node.endpoint.port)
                $0.rack = node.record.rack
                $0.isFenced = node.isAbsent
            }
        }
        if message.includeClusterAuthorizedOperations {
            response.clusterAuthorizedOperations = accessControl.access(of: request).operationsOnCluster
        }
        if message.includeNode { describe(cluster.metadata, in: &response) }
        if message.archiveFlushId != 0 { flushArchive(message.archiveFlushId, in: &response) }
        request.respond(response)
    }

    /// The commands and the console thus reach the registry with the address and the credentials that they already have.
    private func serveRegistry(_ message: DescribeClusterRequest, _ request: Request) {
        _ = runtime.ask { respond in
            registry.serve(message.registryMethod, message.registryTarget, body: message.registryBody, from: RegistryCaller(of: request)) {
                reply in
                respond(.with { ($0.registryStatus, $0.registryBody) = (Int16(clamping: reply.status), ByteBuffer(string: reply.body)) })
            }
            return {}
        } done: { (response: DescribeClusterResponse) in
            request.respond(response)
        }
    }

    /// Lists every topic that uploads records, so that the client can tell which partitions no node has flushed.
    private func flushArchive(_ id: Int64, in response: inout DescribeClusterResponse) {
        let progress = archive.flushes.request(id)
        let image = cluster.metadata
        let flushed = Set(progress.flushed)
        response.archiveFlushWaiting = Int32(clamping: progress.waiting + progress.failing)
        for topic in image.topics.values.filter(\.writesToArchive).sorted(by: { $0.name < $1.name }) {
            guard image.settings(of: topic, node: localNode.id, staticConfigs: localNode.staticConfigs).archiveTakesRecords else {
                continue
            }
            let partitions = topic.partitions.indices.filter { flushed.contains(topic.partitions[$0].group) }.map { Int32($0) }
            response.archiveFlushed.append(
                .with { ($0.topic, $0.partitionCount, $0.partitions) = (topic.name, Int32(topic.partitions.count), partitions) })
        }
    }

    /// Reassignments that are listed. The partitions of further ones may be reported as lacking a majority until their new replicas catch
    /// up.
    private static let movesMax = 10_000
    /// The most throttled clients that a response lists.
    private static let throttledMax = 1000

    /// Adds the node's status for `martlet doctor` and `martlet cluster status`, in fields that Kafka's protocol does not have.
    private func describe(_ image: MetadataImage, in response: inout DescribeClusterResponse) {
        response.nodeId = localNode.id.rawValue
        response.timeMs = localNode.environment.clock.wallTime.milliseconds
        response.heardNodes = liveCluster.living.map(\.rawValue)
        response.shardsLacking = Int32(clamping: health.underReplicatedShards)
        response.certificates = health.certificates.ends.sorted { $0.key < $1.key }.map { file, end in
            .with {
                $0.file = file
                $0.endsAtMs = end.milliseconds
            }
        }
        response.compactionTroubles = health.compactionFailures(image)
        response.archives = archive.topics
        describeHealth(image, in: &response)
        response.refusals = refusals.all.map { refusal, count in
            .with {
                $0.principal = refusal.principal.text
                $0.address = refusal.address
                $0.operation = refusal.operation.rawValue
                $0.resourceType = refusal.type.rawValue
                $0.resourceName = refusal.name.text
                $0.times = Int32(clamping: count.times)
                $0.lastMs = count.last.milliseconds
                $0.isTrial = refusals.isTrial
            }
        }
        response.refusalsDropped = Int64(refusals.dropped)
        response.metadataAgeMs = health.metadataAge.milliseconds
        response.quotaRests = meter.rests.prefix(Self.throttledMax).map { rest in
            .with { ($0.quota, $0.who, $0.timeMs) = (rest.quota.rawValue, "\(rest.entity)", rest.time.milliseconds) }
        }
        response.memory = health.memory.shares.map { share in
            .with {
                $0.kind = share.kind.rawValue
                $0.bytes = Int64(share.bytes)
                $0.bytesMax = Int64(share.bytesMax)
            }
        }
    }

    /// The facts of the health verdict that a Metadata response does not contain.
    private func describeHealth(_ image: MetadataImage, in response: inout DescribeClusterResponse) {
        let diskRoom = health.diskRoomBytes
        response.diskRoomBytes = diskRoom ?? -1
        response.release = health.release
        response.problems = health.localProblems(image, diskRoomBytes: diskRoom).map { problem in
            .with { ($0.kind, $0.text, $0.remedy) = (problem.kind.rawValue, problem.text, problem.remedy) }
        }
        response.nodeStates = image.nodesInOrder.map { record in
            .with { ($0.nodeId, $0.state) = (record.id.rawValue, image.state(of: record.id).rawValue) }
        }
        let findings = SecurityFindings(image)
        response.securityProblems = image.nodesInOrder.flatMap { record in
            findings.problems(of: record.id).map { problem in
                .with {
                    $0.nodeId = record.id.rawValue
                    $0.kind = problem.kind.rawValue
                    $0.text = problem.text
                    $0.remedy = problem.remedy
                }
            }
        }
        response.metadataVoters = (image.shards?.replicas ?? []).map(\.rawValue)
        response.shardsWithoutLeader = Int32(clamping: health.leaderlessShards(image))
        var left = image.moves.isEmpty ? 0 : Self.movesMax
        for name in left > 0 ? image.topicNamesInOrder : [] {
            let partitions = image.topics[name]?.partitions ?? []
            let moving = partitions.indices.filter { image.moves[partitions[$0].group] != nil }.prefix(left).map { Int32($0) }
            left -= moving.count
            if !moving.isEmpty { response.moves.append(.with { ($0.topic, $0.partitions) = (name, moving) }) }
        }
    }

    private static func refuse(_ code: ErrorCode, _ message: String, _ request: Request) {
        request.respond(
            DescribeClusterResponse.with {
                $0.errorCode = code
                $0.errorMessage = message
            })
    }
}
