import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol

/// CreateTopics, v0-v7.
///
/// - v1: validate only; error messages.
/// - v2: throttle time.
/// - v4: -1 for the default number of partitions and replication factor (KIP-464).
/// - v5: flexible; the response has the partition count, the replication factor and the settings (KIP-525).
/// - v7: topic ids.
///
/// Responds when the partitions have leaders, so that a client can produce at once, or at the request's timeout.
struct CreateTopicsHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...7
    static let forwarding = ForwardingRule.never

    let localNode: LocalNode
    let cluster: ClusterState
    let accessControl: AccessControl
    let quotas: QuotaEnforcer
    let leaderWaits: LeaderWaits
    let topicCreator: TopicCreator

    static func admit(_ message: inout CreateTopicsRequest, for access: Access) -> Admission<CreateTopicsResponse> {
        let withheld = access.hasOnCluster(.create) ? [] : access.withhold(from: &message.topics, .create, on: .topic, name: \.name)
        var denied = withheld.map { failure($0.name, .topicAuthorizationFailed, nil) }
        let targets = PublishingTargets(access: access)
        message.topics.removeAll { topic in
            let configs = topic.configs.lazy.map { (name: $0.name, value: $0.value) }
            guard let denial = targets.denial(of: configs, for: topic.name, isNew: true) else { return false }
            denied.append(failure(topic.name, .topicAuthorizationFailed, denial))
            return true
        }
        // An origin can name any archived topic, and take its place in the manifest.
        if !access.hasOnCluster(.alter) {
            let key = TopicConfigs.archiveOrigin.name
            message.topics.removeAll { topic in
                guard topic.configs.contains(where: { $0.name == key && $0.value?.isEmpty == false }) else { return false }
                denied.append(
                    failure(topic.name, .topicAuthorizationFailed, "Restoring a topic from the archive needs Alter on the cluster"))
                return true
            }
        }
        return .without(denied) { response, denied in response.topics += denied }
    }

    func handle(_ message: CreateTopicsRequest, _ request: Request) {
        let names = message.topics.map(\.name)
        // Creating a topic counts as ten lookups.
        guard request.context.take(work: 10 * names.count) else {
            return request.respond(CreateTopicsResponse.with { $0.topics = names.map { Self.failure($0, .policyViolation, nil) } })
        }
        let counts = Dictionary(names.map { ($0, 1) }, uniquingKeysWith: +)
        var wanted = message.topics.filter { counts[$0.name] == 1 }.map { creation(of: $0, request) }
        let repeated = Set(names.filter { counts[$0] != 1 }).sorted()
        let validateOnly = message.validateOnly
        let access = accessControl.access(of: request)
        // A restore also validates a topic without settings, to learn the cluster's defaults.
        let reserved = wanted.firstIndex { $0.name == RegistryTopic.name && !validateOnly && !Self.restoresRegistry($0, access) }
        if let reserved { wanted.remove(at: reserved) }
        let charge = MutationCharge(request, quotas: quotas, strictSince: 6, validateOnly: validateOnly)
        let defaults = topicCreator.topicDefaults
        let throttled = charge.reserve(&wanted) {
            cluster.metadata.partitionsCreated(by: $0, defaults: defaults, limits: localNode.limits.metadata)
        }
        topicCreator.createTopics(wanted, validateOnly: validateOnly, within: .adminTimeout(requested: message.timeoutMs)) {
            [wanted] result in
            charge.settle(result) { $0.partitions.count }
            var response = CreateTopicsResponse()
            var groups: [RaftGroupID] = []
            switch result {
            case .failure(let error):
                response.topics = wanted.map { Self.failure($0.name, ErrorCode(error), nil) }
            case .success(let outcomes):
                for (topic, outcome) in zip(wanted, outcomes) {
                    switch outcome {
                    case .success(let record):
                        response.topics.append(success(record, for: access))
                        groups += record.partitions.map(\.group)
                    case .failure(let error):
                        response.topics.append(Self.failure(topic.name, ErrorCode(error.kind), error.message))
                    }
                }
            }
            response.topics += repeated.map {
                Self.failure($0, .invalidRequest, "Duplicate topic name: the request names '\($0)' more than once")
            }
            if reserved != nil {
                response.topics.append(
                    Self.failure(RegistryTopic.name, .invalidTopic, "Topic name is invalid: it is reserved for the schema registry"))
            }
            response.topics += throttled.map { Self.failure($0.name, .throttlingQuotaExceeded, nil) }
            guard !validateOnly else { return request.respond(response) }
            leaderWaits.whenLed(groups, within: leaderWaits.timeout(requestedMilliseconds: message.timeoutMs)) { request.respond(response) }
        }
    }

    /// A restore creates the registry's topic as the earlier cluster had it.
    private static func restoresRegistry(_ topic: TopicCreation, _ access: Access) -> Bool {
        let configs = Dictionary(topic.configs.map { ($0.name, $0.value ?? "") }) { $1 }
        return access.hasOnCluster(.alter) && topic.partitions == 1 && RegistryTopic.problem(with: configs) == nil
    }

    private func creation(of topic: CreateTopicsRequest.CreatableTopic, _ request: Request) -> TopicCreation {
        var creation = TopicCreation(topic, id: topicCreator.newTopicID())
        creation.configs = PublishingTargets(access: accessControl.access(of: request)).attributed(creation.configs)
        // The client has counted the brokers, and wants a replica on each.
        if creation.replicationFactor == ClusterState.singleAddressIDs.count, cluster.mayListSpareBrokers(for: request) {
            creation.replicationFactor = min(creation.replicationFactor, Int16(clamping: cluster.metadata.nodes.count))
        }
        // Such a client sees one broker, however many nodes there are.
        if creation.replicationFactor == 1, creation.assignments.isEmpty, localNode.isSingleAddress(request.context.listener) {
            creation.replicationFactor = -1
        }
        let assignments = creation.assignments
        guard !assignments.isEmpty, creation.partitions == -1, creation.replicationFactor == -1,
            assignments.allSatisfy({ cluster.meansWholeCluster($0.replicas, in: request) }),
            assignments.map({ Int($0.partition) }).sorted().elementsEqual(assignments.indices)
        else { return creation }
        creation.partitions = Int32(assignments.count)
        creation.assignments = []
        return creation
    }

    private func success(
        _ record: TopicRecord, for access: Access
    ) -> CreateTopicsResponse.CreatableTopicResult {
        .with {
            $0.name = record.name
            $0.topicId = record.id
            $0.errorMessage = nil
            guard access.shows(.topic, record.name, for: .describeConfigs) else {
                $0.topicConfigErrorCode = .topicAuthorizationFailed
                return
            }
            $0.numPartitions = Int32(record.partitions.count)
            $0.replicationFactor = Int16(record.partitions.first?.replicas.count ?? 0)
            $0.configs = EffectiveConfigs(cluster.metadata, node: localNode.id, staticConfigs: localNode.staticConfigs).describe(record).map
            {
                config in
                .with {
                    $0.name = config.definition.name
                    $0.value = config.value
                    $0.configSource = config.source.rawValue
                }
            }
        }
    }

    private static func failure(
        _ name: String, _ code: ErrorCode, _ message: String?
    ) -> CreateTopicsResponse.CreatableTopicResult {
        .with {
            $0.name = name
            $0.errorCode = code
            $0.errorMessage = message ?? code.message
        }
    }
}

extension TopicCreation {
    init(_ topic: CreateTopicsRequest.CreatableTopic, id: KafkaUUID) {
        self.init(
            name: topic.name, id: id, partitions: topic.numPartitions, replicationFactor: topic.replicationFactor,
            assignments: topic.assignments.map {
                ManualAssignment(partition: $0.partitionIndex, replicas: $0.brokerIds.map { NodeID($0) })
            },
            configs: topic.configs.map { ConfigUpdate(name: $0.name, value: $0.value) })
    }
}
