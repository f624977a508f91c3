import KafkaMessages
public import KafkaProtocol

/// What became of an election.
public struct ElectionResult: Hashable, Sendable {
    public var place: TopicPartition
    public var error: ErrorCode
    public var message: String?
}

extension KafkaClient {
    /// Gives partitions other replicas, or the same in another order: the first is the one that shall lead.
    ///
    /// Answers when the moves are begun; see ``moves()``.
    /// - Throws: the first refusal, after all were tried.
    public func moveReplicas(_ moves: [TopicPartition: [Int32]]) async throws(KafkaClientError) {
        let request = AlterPartitionReassignmentsRequest.with { request in
            request.allowReplicationFactorChange = false
            request.topics = moves.keys.byTopic().map { topic, partitions in
                .with {
                    $0.name = topic
                    $0.partitions = partitions.map { partition in
                        .with {
                            $0.partitionIndex = partition
                            $0.replicas = moves[TopicPartition(topic, partition)]
                        }
                    }
                }
            }
        }
        try await retryingAdmin { () async throws(KafkaClientError) in
            let response = try await self.send(request, to: .controller)
            try Self.check(response.errorCode, "partition reassignments", response.errorMessage)
            for topic in response.responses {
                for partition in topic.partitions {
                    try Self.check(partition.errorCode, "\(topic.name)-\(partition.partitionIndex)", partition.errorMessage)
                }
            }
        }
    }

    /// Partitions that are on their way to other replicas.
    public func moves() async throws(KafkaClientError) -> [TopicPartition] {
        try await retryingAdmin { () async throws(KafkaClientError) in
            let response = try await self.send(ListPartitionReassignmentsRequest.with { $0.topics = nil }, to: .controller)
            try Self.check(response.errorCode, "partition reassignments", response.errorMessage)
            return response.topics.flatMap { topic in topic.partitions.map { TopicPartition(topic.name, $0.partitionIndex) } }.sorted()
        }
    }

    /// Has partitions go on whose majority is lost for good, with what is left of them.
    ///
    /// - Parameter topics: names, each with some partitions or, if empty, all of them.
    public func electUnclean(_ topics: [(name: String, partitions: [Int32])]) async throws(KafkaClientError) -> [ElectionResult] {
        let request = ElectLeadersRequest.with { request in
            request.electionType = 1
            request.timeoutMs = 20_000
            request.topicPartitions = topics.map { topic in
                .with {
                    $0.topic = topic.name
                    $0.partitions = topic.partitions
                }
            }
        }
        return try await retrying { () async throws(KafkaClientError) in
            let response = try await self.send(request, to: .any)
            try Self.check(response.errorCode, "leader election", nil)
            return response.replicaElectionResults.flatMap { topic in
                topic.partitionResult.map {
                    ElectionResult(place: TopicPartition(topic.topic, $0.partitionId), error: $0.errorCode, message: $0.errorMessage)
                }
            }
        }
    }

    /// A node's settings by name, and what it tells of its cluster among them.
    public func nodeFacts(_ node: Int32) async throws(KafkaClientError) -> [String: String] {
        let configs = try await nodeConfigs(node)
        return Dictionary(configs.compactMap { config in config.value.map { (config.name, $0) } }, uniquingKeysWith: { $1 })
    }
}
