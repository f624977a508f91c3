import KafkaMessages
public import KafkaProtocol

/// The result of a leader election for one partition.
public struct ElectionResult: Hashable, Sendable {
    public var place: TopicPartition
    public var error: ErrorCode
    public var message: String?
}

extension KafkaClient {
    /// Reassigns partitions to other replicas, or reorders their replicas. The first replica is the preferred leader.
    ///
    /// Returns once the reassignments have started; see ``moves()``.
    /// - Throws: the first error in the response. All partitions are attempted.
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

    /// The partitions that are being reassigned.
    public func moves() async throws(KafkaClientError) -> [TopicPartition] {
        try await retryingAdmin { () async throws(KafkaClientError) in
            let response = try await self.send(ListPartitionReassignmentsRequest.with { $0.topics = nil }, to: .controller)
            try Self.check(response.errorCode, "partition reassignments", response.errorMessage)
            return response.topics.flatMap { topic in topic.partitions.map { TopicPartition(topic.name, $0.partitionIndex) } }.sorted()
        }
    }

    /// Runs an unclean leader election: partitions that have lost their majority for good continue with the surviving replicas.
    ///
    /// - Parameter topics: topic names, each with its partitions. An empty list means all partitions of the topic.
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

    /// A node's settings by name, including the entries in which it reports facts about its cluster.
    public func nodeFacts(_ node: Int32) async throws(KafkaClientError) -> [String: String] {
        let configs = try await nodeConfigs(node)
        return Dictionary(configs.compactMap { config in config.value.map { (config.name, $0) } }, uniquingKeysWith: { $1 })
    }
}
