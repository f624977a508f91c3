import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import Mirror
import NIOCore
import PeerCalls

/// The operator of one cluster. Each command runs the simulation, and is repeated until it has succeeded.
struct MirrorAdministrator {
    static let link = "old"

    private let pair: ClusterPair
    private let cluster: LinkedCluster

    init(of cluster: LinkedCluster, _ pair: ClusterPair) {
        self.pair = pair
        self.cluster = cluster
    }

    // MARK: - Links

    /// Runs a command once; nil if it got no reply.
    /// - Parameter timeout: the command is killed after this time.
    func attempt(_ operation: MirrorOperation, timeout: Duration = .seconds(20)) throws(SimulationFailure) -> MirrorReply? {
        let request = DescribeClusterRequest.with { $0.mirrorRequest = operation.encodedValue() }
        let node = Int32.random(in: 1...Int32(cluster.world.nodes.count), using: &pair.random)
        guard let response = try send(request, to: node, timeout: timeout) else { return nil }
        let reply: MirrorReply
        do {
            reply = try MirrorReply.decodeValue(response.mirrorResponse)
        } catch {
            throw SimulationFailure(.safety, "the \(cluster) sends no valid reply to \(Self.name(of: operation)): \(error)")
        }
        pair.note("\(Self.name(of: operation)) on the \(cluster): \(Self.text(of: reply))")
        return reply
    }

    @discardableResult
    func perform(_ operation: MirrorOperation) throws(SimulationFailure) -> MirrorReply {
        if !pair.profile.sites.isEmpty, pair.random.chance(0.3) {
            let reply = try attempt(operation, timeout: pair.random.duration(upTo: .milliseconds(100)))
            if let reply, reply.code == .none { return reply }
        }
        var last = MirrorReply()
        var operation = operation
        try pair.wait(every: .milliseconds(300)) { () throws(SimulationFailure) in
            guard let reply = try attempt(operation) else { return "\(Self.name(of: operation)) gets no reply from the \(cluster)" }
            last = reply
            // The operator has stopped the transactional application, and follows the remedy instead of waiting.
            let blockers: [String] = reply.findings.filter { $0.severity == .blocker }.map(\.code)
            if blockers == ["recent-transaction"], case .promote(let link, let topics, var options) = operation {
                options.ignoresClients = true
                operation = .promote(link: link, topics: topics, options: options)
            }
            // An attempt without a reply may have succeeded.
            if case .delete = operation, reply.code == .resourceNotFound { return nil }
            return reply.code == .none ? nil : "\(Self.name(of: operation)) fails on the \(cluster): \(Self.text(of: reply))"
        }
        return last
    }

    @discardableResult
    func promote(_ topics: [String] = [], _ change: (inout PromotionOptions) -> Void = { _ in }) throws(SimulationFailure) -> MirrorReply {
        var options = PromotionOptions()
        options.isDryRun = false
        change(&options)
        return try perform(.promote(link: Self.link, topics: topics, options: options))
    }

    /// Makes the other cluster a mirror of this one.
    func reverse() throws(SimulationFailure) {
        try perform(.reverse(link: Self.link, topics: [], bootstrap: cluster.addresses, security: SourceSecurity(), isDryRun: false))
    }

    /// Polls the link's status until it meets a condition.
    @discardableResult
    func awaitStatus(_ what: String, _ condition: (LinkStatus) -> Bool) throws(SimulationFailure) -> LinkStatus {
        var last = LinkStatus()
        try pair.wait(every: .milliseconds(200)) { () throws(SimulationFailure) in
            let status = try attempt(.status(link: "", withPartitions: true))?.links.first
            last = status ?? last
            return status.map(condition) == true ? nil : "the status on the \(cluster) does not show \(what): \(last)"
        }
        return last
    }

    private static func name(of operation: MirrorOperation) -> Substring { "\(operation)".prefix { $0 != "(" } }

    private static func text(of reply: MirrorReply) -> String {
        "\(reply.code) \(reply.message) \((reply.findings + reply.links.flatMap(\.findings)).map { "\($0.code): \($0.text)" })"
    }

    // MARK: - Topics

    func createTopic(_ name: String, partitions: Int32 = 1, settings: KeyValuePairs<String, String> = [:]) throws(SimulationFailure) {
        let topic = CreateTopicsRequest.CreatableTopic.with {
            $0.name = name
            $0.numPartitions = partitions
            $0.replicationFactor = Int16(min(3, cluster.world.nodes.count))
            $0.configs = settings.map { setting in
                .with {
                    $0.name = setting.key
                    $0.value = setting.value
                }
            }
        }
        try repeatRequest(CreateTopicsRequest.with { $0.topics = [topic] }) { cluster.metadata.topics[name] != nil }
    }

    func deleteTopic(_ name: String) throws(SimulationFailure) {
        let topic = DeleteTopicsRequest.DeleteTopicState.with {
            $0.name = nil
            $0.topicId = cluster.metadata.topics[name]?.id ?? .zero
        }
        let request = DeleteTopicsRequest.with {
            $0.topics = [topic]
            $0.timeoutMs = 1000
        }
        try repeatRequest(request) { cluster.metadata.topic(id: topic.topicId) == nil }
    }

    func grow(_ name: String, to count: Int32) throws(SimulationFailure) {
        let topic = CreatePartitionsRequest.CreatePartitionsTopic.with {
            $0.name = name
            $0.count = count
            $0.assignments = nil
        }
        let request = CreatePartitionsRequest.with {
            $0.topics = [topic]
            $0.timeoutMs = 1000
        }
        try repeatRequest(request) { cluster.partitions(of: name).count == count }
    }

    func set(_ key: String, to value: String, of name: String) throws(SimulationFailure) {
        let resource = IncrementalAlterConfigsRequest.AlterConfigsResource.with {
            $0.resourceType = 2
            $0.resourceName = name
            $0.configs = [
                .with {
                    $0.name = key
                    $0.value = value
                }
            ]
        }
        let request = IncrementalAlterConfigsRequest.with { $0.resources = [resource] }
        try repeatRequest(request) { cluster.metadata.topics[name]?.configs[key] == value }
    }

    func trim(_ partition: PairedPartition, before offset: Int64) throws(SimulationFailure) {
        let topic = DeleteRecordsRequest.DeleteRecordsTopic.with {
            $0.name = partition.topic
            $0.partitions = [
                .with {
                    $0.partitionIndex = partition.index
                    $0.offset = offset
                }
            ]
        }
        let request = DeleteRecordsRequest.with {
            $0.topics = [topic]
            $0.timeoutMs = 1000
        }
        try repeatRequest(request, toLeaderOf: cluster.group(of: partition) ?? .metadata) { cluster.log(partition).start >= offset }
    }

    private func repeatRequest<Message: RequestMessage>(
        _ request: Message, toLeaderOf group: RaftGroupID = .metadata, until isDone: () -> Bool
    ) throws(SimulationFailure) {
        try pair.wait(every: .milliseconds(100)) { () throws(SimulationFailure) in
            let response = try send(request, to: cluster.world.committed(group).lastLeader?.rawValue ?? 1, timeout: .seconds(2))
            return isDone() ? nil : "\(Message.apiKey) fails on the \(cluster): \(response.map { "\($0)" } ?? "no response")"
        }
    }

    func send<Message: RequestMessage>(
        _ request: Message, to node: Int32, timeout: Duration
    ) throws(SimulationFailure) -> Message.Response? {
        let client = RoamingClient("operator", in: cluster, pair)
        let channel = SourceChannel(
            to: cluster.addresses[Int(node) - 1], options: client.kafka.options, connector: pair.network.applicationConnector,
            runtime: pair.runtime)
        defer { channel.close() }
        return client.response(try client.result { channel.send(request, timeout: timeout, done: $0) })
    }
}
