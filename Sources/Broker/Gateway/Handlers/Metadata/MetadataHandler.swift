import ClusterMetadata
import Environment
import GroupCoordinator
import KafkaMessages
import KafkaProtocol

/// Metadata, v0-v13: nodes, topics, partitions and their leaders, with the addresses of the client's listener.
///
/// - v0: an empty list requests all topics. v1: a null list requests all and an empty list none; racks, controller.
/// - v2: cluster id. v3: throttle time.
/// - v4: the client can allow or forbid automatic topic creation.
/// - v5: offline replicas. v7: leader epochs.
/// - v8-v10: authorized operations of the cluster; of topics from v8 on.
/// - v9: flexible.
/// - v10: topic ids in responses. v12: topics may be requested by id.
/// - v13: a top-level error code.
///
/// An unknown topic is created if the client and the node allow it, and the response already describes it. Kafka responds first, and
/// creates the topic afterwards. ``TopicCreator`` audits that.
struct MetadataHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...13
    static let forwarding = ForwardingRule.never

    let localNode: LocalNode
    let liveCluster: LiveCluster
    let cluster: ClusterState
    let accessControl: AccessControl
    let leaderWaits: LeaderWaits
    let topicCreator: TopicCreator
    let workers: RequestWorkers
    let featureParts: [any SharedPart]

    static func admit(_ message: inout MetadataRequest, for access: Access) -> Admission<MetadataResponse> {
        // `handle` authorizes the topics. Removing them here could empty the list, which in v0 requests all topics.
        .served
    }

    func handle(_ message: MetadataRequest, _ request: Request) {
        guard let named = message.topics, !(named.isEmpty && request.version == 0) else {
            return leaderWaits.whenLed(electingPartitions, within: localNode.limits.metadata.electionWaitMax) {
                respondAll(message, request)
            }
        }
        guard named.allSatisfy({ $0.topicId.isZero ? $0.name != nil : request.version >= 12 }) else {
            return Self.refuse(named, .invalidRequest, request)
        }
        guard request.context.take(work: named.count) else { return Self.refuse(named, .policyViolation, request) }
        var seen: Set<TopicKey> = []
        var asked = named.filter { seen.insert(TopicKey(id: $0.topicId, name: $0.name.map(Name.init))).inserted }
        let access = accessControl.access(of: request)
        let names = cluster.metadata.topicNames
        var withheld = access.withhold(from: &asked, .describe, on: .topic) { $0.topicId.isZero ? $0.name : names[$0.topicId] }
        var missing = missingTopics(asked)
        let makesTopics = !missing.isEmpty && message.allowAutoTopicCreation && topicCreator.autoCreatesTopics
        if makesTopics, !access.hasOnCluster(.create) {
            let refused = Set(access.withhold(from: &missing, .create, on: .topic, name: \.self))
            withheld += asked.filter { $0.topicId.isZero && refused.contains($0.name ?? "") }
            asked.removeAll { $0.topicId.isZero && refused.contains($0.name ?? "") }
        }
        if !withheld.isEmpty { request.context.additions.append(TypedResponseAddition { Self.add(withheld, to: &$0) }) }
        let shown = asked
        guard makesTopics, !missing.isEmpty else {
            // Another request may have just created these topics, or an election may be in progress.
            return leaderWaits.whenLedOrStalled(groups(shown), within: localNode.limits.metadata.electionWaitMax) {
                respond(shown, failures: [:], message, request)
            }
        }
        topicCreator.autoCreate(missing, for: request) { failures in respond(shown, failures: failures, message, request) }
    }

    private static func add(_ withheld: [MetadataRequest.MetadataRequestTopic], to response: inout MetadataResponse) {
        response.topics += withheld.map { topic in
            .with {
                $0.name = topic.topicId.isZero ? topic.name : nil
                $0.topicId = topic.topicId
                $0.errorCode = .topicAuthorizationFailed
            }
        }
    }

    /// The requested topics that do not exist and may be created, without duplicates, in request order.
    private func missingTopics(_ asked: [MetadataRequest.MetadataRequestTopic]) -> [String] {
        let image = cluster.metadata
        var seen: Set<String> = []
        let missing = asked.compactMap { topic -> String? in
            guard topic.topicId.isZero, let name = topic.name, image.topics[name] == nil, topicCreator.mayAutoCreate(name) else {
                return nil
            }
            return seen.insert(name).inserted ? name : nil
        }
        guard !missing.isEmpty else { return [] }
        let names = Array(missing.prefix(localNode.limits.metadata.autoCreatedPerRequestMax))
        let reserved = Set(featureParts.flatMap { $0.reservedTopics(among: names, in: image) })
        return names.filter { !reserved.contains($0) }
    }

    /// The Raft groups of the requested partitions that have a leader or can elect one.
    private func groups(_ asked: [MetadataRequest.MetadataRequestTopic]) -> [RaftGroupID] {
        let presence = cluster.presence
        let image = cluster.metadata
        return asked.flatMap { Self.record(of: $0, image)?.partitions ?? [] }
            .filter { !presence.isOrphaned($0.electorate(in: image)) }.map(\.group)
    }

    /// Empty if the cluster has too many partitions to visit them on a core.
    private var electingPartitions: [RaftGroupID] {
        let image = cluster.metadata
        guard image.partitionCount <= localNode.limits.metadata.inlinePartitionsMax else { return [] }
        let groups = image.topics.values.flatMap { $0.partitions.lazy.map(\.group) }
        let leaderless = Set(zip(groups, liveCluster.leaders(of: groups)).filter { $1 == nil }.map(\.0))
        return leaderless.isEmpty ? [] : leaderless.subtracting(liveCluster.unavailable(leaderless, in: image)).sorted()
    }

    private static func record(of topic: MetadataRequest.MetadataRequestTopic, _ image: MetadataImage) -> TopicRecord? {
        topic.topicId.isZero ? topic.name.flatMap { image.topics[$0] } : image.topic(id: topic.topicId)
    }

    // MARK: - Responses

    private func respondAll(_ message: MetadataRequest, _ request: Request) {
        var response = describeCluster(message, request)
        let image = cluster.metadata
        let access = accessControl.access(of: request)
        let records = image.topicNamesInOrder.filter { access.shows(.topic, $0) }.compactMap { image.topics[$0] }
        response.topics = records.map { Self.known($0, operationsOf: message.includeTopicAuthorizedOperations ? access : nil) }
        respond(response, withPartitionsOf: records, request)
    }

    private func respond(
        _ asked: [MetadataRequest.MetadataRequestTopic], failures: [String: OperationError], _ message: MetadataRequest, _ request: Request
    ) {
        let image = cluster.metadata
        var response = describeCluster(message, request)
        let access = message.includeTopicAuthorizedOperations ? accessControl.access(of: request) : nil
        var seen: Set<TopicKey> = []
        var records: [TopicRecord?] = []
        for topic in asked {
            let record = Self.record(of: topic, image)
            let name = record?.name ?? topic.name
            guard seen.insert(TopicKey(id: record?.id ?? topic.topicId, name: name.map(Name.init))).inserted else { continue }
            response.topics.append(record.map { Self.known($0, operationsOf: access) } ?? Self.unknown(topic, failures))
            records.append(record)
        }
        if cluster.presence.lacksMajority(image.nodes.keys) {
            let leaderless = records.flatMap { $0?.partitions ?? [] }.filter { liveCluster.leader(of: $0.group) == nil }
            if cluster.isCutOff(from: leaderless.map { $0.electorate(in: image) }) { return request.turnAway() }
        }
        respond(response, withPartitionsOf: records, request)
    }

    private func respond(_ response: MetadataResponse, withPartitionsOf records: [TopicRecord?], _ request: Request) {
        let describer = TopicDescriber(request, localNode: localNode, liveCluster: liveCluster, cluster: cluster)
        guard records.reduce(0, { $0 + ($1?.partitions.count ?? 0) }) <= localNode.limits.metadata.inlinePartitionsMax else {
            return request.respond(response, on: workers) { describer.addPartitions(of: records, to: &$0) }
        }
        var response = response
        describer.addPartitions(of: records, to: &response)
        request.respond(response)
    }

    /// A topic without its partitions.
    /// - Parameter access: nil if the client has not requested its authorized operations.
    private static func known(_ topic: TopicRecord, operationsOf access: Access?) -> MetadataResponse.MetadataResponseTopic {
        .with {
            $0.name = topic.name
            $0.topicId = topic.id
            $0.isInternal = TopicName.isInternal(topic.name)
            if let access { $0.topicAuthorizedOperations = access.operations(on: .topic, topic.name) }
        }
    }

    private struct TopicKey: Hashable {
        var id: KafkaUUID
        var name: Name?
    }

    private static func unknown(
        _ topic: MetadataRequest.MetadataRequestTopic, _ failures: [String: OperationError]
    ) -> MetadataResponse.MetadataResponseTopic {
        .with {
            guard topic.topicId.isZero else {
                $0.topicId = topic.topicId
                $0.name = nil
                $0.errorCode = .unknownTopicId
                return
            }
            let name = topic.name ?? ""
            $0.name = name
            if TopicName.problem(name) != nil {
                $0.errorCode = .invalidTopic
            } else if failures[name]?.kind == .invalidReplicationFactor {
                $0.errorCode = .invalidReplicationFactor
            } else {
                $0.errorCode = .unknownTopicOrPartition
            }
        }
    }

    /// Rejects a request that has too many topics, or that identifies one in a way that its version does not support. Topic ids are invalid
    /// before v12, although the schema has the field earlier (KIP-516).
    private static func refuse(_ asked: [MetadataRequest.MetadataRequestTopic], _ code: ErrorCode, _ request: Request) {
        request.respond(
            MetadataResponse.with {
                $0.errorCode = code
                $0.topics = asked.map { topic in
                    .with {
                        $0.name = topic.name ?? ""
                        $0.topicId = topic.topicId
                        $0.errorCode = code
                    }
                }
            })
    }

    private func describeCluster(_ message: MetadataRequest, _ request: Request) -> MetadataResponse {
        // Java's admin client requests no topics before it lists transactions, and must then ask a paused node too (`ShardHomes`).
        let keepsSilent = message.topics?.isEmpty == true && !request.connection.traits.contains(.toleratesDuplicateListings)
        // Only a client that can bootstrap again (KIP-1102) discards its brokers. Older ones would list each group once for every spare.
        // librdkafka falls back to v10 to request the authorized operations, and would drop the spares that this response lacks.
        let withSpares = request.version >= 13 || message.includeClusterAuthorizedOperations
        return .with {
            $0.clusterId = "\(cluster.metadata.clusterID)"
            $0.controllerId = cluster.controller(listedFor: request)
            $0.brokers = cluster.nodes(listedFor: request, keepsSilent: keepsSilent, withSpares: withSpares).map { node in
                .with {
                    $0.nodeId = node.record.id.rawValue
                    $0.host = node.endpoint.host
                    $0.port = Int32(node.endpoint.port)
                    $0.rack = node.record.rack
                }
            }
            if message.includeClusterAuthorizedOperations {
                $0.clusterAuthorizedOperations = accessControl.access(of: request).operationsOnCluster
            }
        }
    }
}
