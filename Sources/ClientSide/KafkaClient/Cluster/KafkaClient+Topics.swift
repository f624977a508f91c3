public import KafkaMessages
import KafkaProtocol

extension KafkaClient {
    /// Creates topics. Returns once the cluster has accepted them; use ``waitForTopic(_:)`` to wait for their leaders.
    ///
    /// - Parameter validateOnly: validate the request without creating anything.
    /// - Throws: the first error in the response. All topics are attempted.
    public func createTopics(_ topics: [NewTopic], validateOnly: Bool = false) async throws(KafkaClientError) {
        let version = try await version(of: CreateTopicsRequest.self, at: .controller)
        if let version, version < 4, topics.contains(where: { $0.partitions == nil || $0.replicationFactor == nil }) {
            throw .invalid("this server is too old to choose the number of partitions and the replication factor: specify both")
        }
        let request = CreateTopicsRequest.with { request in
            request.validateOnly = validateOnly
            request.timeoutMs = timeoutMilliseconds
            request.topics = topics.map { topic in
                .with {
                    $0.name = topic.name
                    $0.numPartitions = topic.partitions ?? -1
                    $0.replicationFactor = topic.replicationFactor ?? -1
                    $0.configs = topic.configs.map { change in
                        .with {
                            $0.name = change.key
                            $0.value = change.value
                        }
                    }
                }
            }
        }
        try await retrying { () async throws(KafkaClientError) in
            let response = try await self.send(request, to: .controller)
            for result in response.topics {
                try Self.check(result.errorCode, "topic \(result.name)", result.errorMessage)
            }
        }
    }

    /// Deletes topics.
    ///
    /// - Throws: the first error in the response. All topics are attempted.
    public func deleteTopics(_ names: [String]) async throws(KafkaClientError) {
        let request = DeleteTopicsRequest.with { request in
            request.topicNames = names
            request.topics = names.map { name in .with { $0.name = name } }
            request.timeoutMs = timeoutMilliseconds
        }
        try await retryingAdmin { () async throws(KafkaClientError) in
            let response = try await self.send(request, to: .controller)
            for result in response.responses {
                try Self.check(result.errorCode, "topic \(result.name ?? "\(result.topicId)")", result.errorMessage)
            }
        }
    }

    /// Raises a topic's number of partitions.
    public func createPartitions(_ topic: String, count: Int32) async throws(KafkaClientError) {
        let request = CreatePartitionsRequest.with { request in
            request.timeoutMs = timeoutMilliseconds
            request.topics = [
                .with {
                    $0.name = topic
                    $0.count = count
                    $0.assignments = nil
                }
            ]
        }
        try await retryingAdmin { () async throws(KafkaClientError) in
            let response = try await self.send(request, to: .controller)
            for result in response.results { try Self.check(result.errorCode, "topic \(result.name)", result.errorMessage) }
        }
    }

    /// Changes settings of a topic. A change without a value resets the setting to its default. Other settings are left unchanged.
    public func alterTopicConfigs(_ topic: String, _ changes: [ConfigChange]) async throws(KafkaClientError) {
        try await alterConfigs(ConfigResource.topic, topic, about: "topic \(topic)", changes)
    }

    /// Changes settings of a node in the same way. If `node` is nil, changes the cluster-wide defaults.
    ///
    /// - Parameter target: Kafka requires the node itself. Martlet accepts any node, so a dead node's settings can be changed too.
    public func alterNodeConfigs(
        _ node: Int32?, _ changes: [ConfigChange], at target: Target = .controller
    ) async throws(KafkaClientError) {
        let about = node.map { "node \($0)" } ?? "all nodes"
        try await alterConfigs(ConfigResource.node, node.map(String.init) ?? "", about: about, changes, at: target)
    }

    func alterConfigs(
        _ type: Int8, _ name: String, about: String, _ changes: [ConfigChange], at target: Target = .controller
    ) async throws(KafkaClientError) {
        let request = IncrementalAlterConfigsRequest.with { request in
            request.resources = [
                .with { resource in
                    resource.resourceType = type
                    resource.resourceName = name
                    resource.configs = changes.map { change in
                        .with {
                            $0.name = change.key
                            $0.value = change.value
                            // 0 sets, 1 deletes (KIP-339).
                            $0.configOperation = change.value == nil ? 1 : 0
                        }
                    }
                }
            ]
        }
        try await retryingAdmin { () async throws(KafkaClientError) in
            let response = try await self.send(request, to: target)
            for result in response.responses { try Self.check(result.errorCode, about, result.errorMessage) }
        }
    }

    /// Unregisters a node that no longer holds any replicas.
    public func unregisterNode(_ node: Int32) async throws(KafkaClientError) {
        try await retryingAdmin { () async throws(KafkaClientError) in
            let response = try await self.send(UnregisterBrokerRequest.with { $0.brokerId = node }, to: .controller)
            try Self.check(response.errorCode, "node \(node)", response.errorMessage)
        }
    }

    /// A topic's settings, defaults included.
    public func topicConfigs(_ topic: String) async throws(KafkaClientError) -> [DescribeConfigsResponse.DescribeConfigsResourceResult] {
        try await configs(ConfigResource.topic, topic, about: "topic \(topic)", at: .any)
    }

    /// A node's settings, defaults included. If `node` is nil, returns the dynamic cluster-wide defaults.
    public func nodeConfigs(_ node: Int32?) async throws(KafkaClientError) -> [DescribeConfigsResponse.DescribeConfigsResourceResult] {
        // Only the node itself knows its startup configuration.
        guard let node else { return try await configs(ConfigResource.node, "", about: "all nodes", at: .controller) }
        return try await configs(ConfigResource.node, "\(node)", about: "node \(node)", at: .node(node))
    }

    func configs(
        _ type: Int8, _ name: String, about: String, at target: Target
    ) async throws(KafkaClientError) -> [DescribeConfigsResponse.DescribeConfigsResourceResult] {
        let request = DescribeConfigsRequest.with { request in
            request.resources = [
                .with {
                    $0.resourceType = type
                    $0.resourceName = name
                    $0.configurationKeys = nil
                }
            ]
        }
        return try await retryingAdmin { () async throws(KafkaClientError) in
            let response = try await self.send(request, to: target)
            guard let result = response.results.first else { throw .refused(.resourceNotFound, about: about, detail: nil) }
            try Self.check(result.errorCode, about, result.errorMessage)
            return result.configs.sorted { $0.name < $1.name }
        }
    }

    /// Requests the current metadata of a topic.
    ///
    /// - Throws: ``KafkaClientError/refused(_:about:detail:)`` with `UNKNOWN_TOPIC_OR_PARTITION` if the topic does not exist.
    public func topic(_ name: String) async throws(KafkaClientError) -> ClusterView.Topic {
        guard let topic = try await cluster(topics: [name]).topic(name) else {
            throw .refused(.unknownTopicOrPartition, about: "topic \(name)", detail: nil)
        }
        // The topic exists even while its leaders are being elected.
        if topic.error != .leaderNotAvailable { try Self.check(topic.error, "topic \(name)", nil) }
        return topic
    }

    /// Waits until every partition of a topic has a leader, and returns the topic.
    public func waitForTopic(_ name: String) async throws(KafkaClientError) -> ClusterView.Topic {
        try await retrying { () async throws(KafkaClientError) in
            let topic = try await self.topic(name)
            guard topic.isReady else { throw .refused(.leaderNotAvailable, about: "topic \(name)", detail: nil) }
            return topic
        }
    }

    /// Creates the topic if it does not exist, and waits until it has leaders.
    public func ensureTopic(_ topic: NewTopic) async throws(KafkaClientError) -> ClusterView.Topic {
        do throws(KafkaClientError) {
            _ = try await retryingAdmin { () async throws(KafkaClientError) in try await self.topic(topic.name) }
        } catch .refused(.unknownTopicOrPartition, _, _) {
            do throws(KafkaClientError) {
                try await createTopics([topic])
            } catch .refused(.topicAlreadyExists, _, _) {}
        }
        return try await waitForTopic(topic.name)
    }

    /// Like ``retrying(_:)``, but does not retry `UNKNOWN_TOPIC_OR_PARTITION`. For calls where a person supplied the topic name.
    func retryingAdmin<Value: Sendable>(
        _ attempt: () async throws(KafkaClientError) -> Value
    ) async throws(KafkaClientError) -> Value {
        var final: KafkaClientError?
        let value = try await retrying { () async throws(KafkaClientError) -> Value? in
            do throws(KafkaClientError) {
                return try await attempt()
            } catch .refused(.unknownTopicOrPartition, let about, let detail) {
                final = .refused(.unknownTopicOrPartition, about: about, detail: detail)
                return nil
            }
        }
        if let final { throw final }
        guard let value else { throw .invalid("the response has neither a value nor an error") }
        return value
    }

    static func check(_ code: ErrorCode, _ about: String, _ detail: String?) throws(KafkaClientError) {
        if !code.isNone { throw .refused(code, about: about, detail: detail) }
    }

    private nonisolated var timeoutMilliseconds: Int32 { Int32(clamping: options.requestTimeout.wholeMilliseconds) }
}

/// Kafka's resource type codes for settings.
enum ConfigResource {
    static let topic: Int8 = 2
    static let node: Int8 = 4
    static let group: Int8 = 32
}
