import KafkaMessages
import KafkaProtocol

/// A partition's leader, as Metadata reports it.
struct PartitionLeader {
    var address: BrokerAddress
    /// Negative if the server reports none.
    var epoch: Int32
}

// A consumer's requests.
extension KafkaClient {
    /// How long a node may hold a fetch while it has no records to return.
    private static let fetchWait: Duration = .milliseconds(500)
    /// Later versions identify topics only by id.
    private static let newestFetchWithNames: Int16 = 12

    /// Earlier versions of OffsetForLeaderEpoch are only for brokers.
    private static let oldestEpochQuery: Int16 = 3

    /// The current partition count of each topic; 0 for a topic that does not exist yet.
    func partitionCounts(of topics: [String]) async throws(KafkaClientError) -> [String: Int] {
        try await retrying { () async throws(KafkaClientError) in
            var counts: [String: Int] = [:]
            for topic in try await self.cluster(topics: topics).topics {
                if topic.partitions.isEmpty, topic.error != .unknownTopicOrPartition {
                    try Self.check(topic.error, "topic \(topic.name)", nil)
                }
                counts[topic.name] = topic.partitions.count
            }
            return counts
        }
    }

    /// The leader of each partition of the topics, from cached metadata if possible. Leaderless partitions are omitted.
    func leaders(of names: [String]) async throws(KafkaClientError) -> [TopicPartition: PartitionLeader] {
        try await retrying { () async throws(KafkaClientError) in
            var topics = names.compactMap(self.knownTopic)
            if topics.count < names.count { topics = try await self.cluster(topics: names).topics }
            let view = try await self.known()
            var leaders: [TopicPartition: PartitionLeader] = [:]
            for topic in topics {
                if !topic.error.retriable { try Self.check(topic.error, "topic \(topic.name)", nil) }
                for partition in topic.partitions {
                    guard let broker = view.broker(partition.leader) else { continue }
                    let leader = PartitionLeader(address: broker.address, epoch: partition.leaderEpoch)
                    leaders[TopicPartition(topic.name, partition.index)] = leader
                }
            }
            return leaders
        }
    }

    /// Sends a request that may wait minutes for other members. It cannot be withdrawn, so cancelling the task closes the connection.
    func sendUntilCancelled<Request: RequestMessage>(
        _ request: Request, to target: Target, timeout: Duration? = nil
    ) async throws(KafkaClientError) -> Request.Response {
        let connection = try await connection(to: target)
        let response = await withTaskCancellationHandler { () async -> Result<Request.Response, KafkaClientError> in
            do throws(KafkaClientError) {
                return .success(try await send(request, over: connection, newest: nil, timeout: timeout))
            } catch {
                return .failure(error)
            }
        } onCancel: {
            connection.close()
        }
        return try response.get()
    }

    private static func validatesPositions(_ connection: KafkaConnection) -> Bool {
        connection.versions.highest(OffsetForLeaderEpochRequest.self) ?? 0 >= oldestEpochQuery
    }

    /// Requests the end offsets of leader epochs from one leader, without retries (KIP-320).
    ///
    /// - Returns: nil if the leader does not support that.
    func endOffsets(
        of epochs: [TopicPartition: Int32], leaderEpochs: [TopicPartition: Int32], at leader: BrokerAddress
    ) async throws(KafkaClientError) -> [TopicPartition: OffsetForLeaderEpochResponse.EpochEndOffset]? {
        let connection = try await open(leader)
        guard Self.validatesPositions(connection) else { return nil }
        var request = OffsetForLeaderEpochRequest()
        request.replicaId = -1
        request.topics = epochs.keys.byTopic().map { topic, indexes in
            .with { data in
                data.topic = topic
                data.partitions = indexes.map { index in
                    .with {
                        $0.partition = index
                        $0.leaderEpoch = epochs[TopicPartition(topic, index)] ?? -1
                        $0.currentLeaderEpoch = leaderEpochs[TopicPartition(topic, index)] ?? -1
                    }
                }
            }
        }
        var ends: [TopicPartition: OffsetForLeaderEpochResponse.EpochEndOffset] = [:]
        for topic in try await send(request, over: connection, newest: nil, timeout: nil).topics {
            for partition in topic.partitions { ends[TopicPartition(topic.topic, partition.partition)] = partition }
        }
        return ends
    }

    /// Sends one fetch to one leader, without retries.
    ///
    /// - Parameter leaderEpochs: a leader of another epoch rejects the partition, because the offset was not validated against its log.
    func fetch(
        _ offsets: [TopicPartition: Int64], leaderEpochs: [TopicPartition: Int32], at leader: BrokerAddress, _ consumer: ConsumerOptions
    ) async throws(KafkaClientError) -> [TopicPartition: FetchResponse.PartitionData] {
        let connection = try await open(leader)
        let leaderEpochs = Self.validatesPositions(connection) ? leaderEpochs : [:]
        var request = FetchRequest()
        request.maxWaitMs = Int32(Self.fetchWait.wholeMilliseconds)
        request.minBytes = 1
        request.maxBytes = consumer.fetchBytesMax
        request.isolationLevel = consumer.readsCommitted ? 1 : 0
        // The node fills the response in request order. Shuffle, because a fixed order could starve the last partitions.
        request.topics = offsets.keys.byTopic().shuffled().map { topic, indexes in
            .with { data in
                data.topic = topic
                data.partitions = indexes.shuffled().map { index in
                    let offset = offsets[TopicPartition(topic, index)] ?? 0
                    return .with {
                        $0.partition = index
                        $0.currentLeaderEpoch = leaderEpochs[TopicPartition(topic, index)] ?? -1
                        $0.fetchOffset = offset
                        $0.partitionMaxBytes = consumer.partitionBytesMax
                    }
                }
            }
        }
        let response = try await send(
            request, over: connection, newest: Self.newestFetchWithNames, timeout: options.requestTimeout + Self.fetchWait)
        try Self.check(response.errorCode, "fetch from \(leader)", nil)
        var responses: [TopicPartition: FetchResponse.PartitionData] = [:]
        for topic in response.responses {
            for partition in topic.partitions { responses[TopicPartition(topic.topic, partition.partitionIndex)] = partition }
        }
        // A throttled client gets an empty response, and must wait for the throttle time (KIP-219).
        if responses.isEmpty { try await pause(min(.milliseconds(response.throttleTimeMs), options.requestTimeout)) }
        return responses
    }
}
