import KafkaMessages
import KafkaProtocol

// A consumer's requests.
extension KafkaClient {
    /// How long a node may keep a fetch for which it has nothing.
    private static let fetchWait: Duration = .milliseconds(500)
    /// Later versions have only the ids of topics.
    private static let newestFetchWithNames: Int16 = 12

    /// As they are now; 0 for a topic that is not there yet.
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

    /// Where the partitions of topics are led, from what is known if that will do. Those without a leader are left out.
    func leaders(of names: [String]) async throws(KafkaClientError) -> [TopicPartition: BrokerAddress] {
        try await retrying { () async throws(KafkaClientError) in
            var topics = names.compactMap(self.knownTopic)
            if topics.count < names.count { topics = try await self.cluster(topics: names).topics }
            let view = try await self.known()
            var leaders: [TopicPartition: BrokerAddress] = [:]
            for topic in topics {
                if !topic.error.retriable { try Self.check(topic.error, "topic \(topic.name)", nil) }
                for partition in topic.partitions {
                    leaders[TopicPartition(topic.name, partition.index)] = view.broker(partition.leader)?.address
                }
            }
            return leaders
        }
    }

    /// For a request that waits for other members, maybe for minutes. It cannot be called back, so cancelling the task ends its connection.
    func sendUntilCancelled<Request: RequestMessage>(
        _ request: Request, to target: Target, timeout: Duration? = nil
    ) async throws(KafkaClientError) -> Request.Response {
        let connection = try await connection(to: target)
        let answer = await withTaskCancellationHandler { () async -> Result<Request.Response, KafkaClientError> in
            do throws(KafkaClientError) {
                return .success(try await send(request, over: connection, newest: nil, timeout: timeout))
            } catch {
                return .failure(error)
            }
        } onCancel: {
            connection.close()
        }
        return try answer.get()
    }

    /// Asks one leader, once.
    func fetch(
        _ offsets: [TopicPartition: Int64], at leader: BrokerAddress, _ consumer: ConsumerOptions
    ) async throws(KafkaClientError) -> [TopicPartition: FetchResponse.PartitionData] {
        var request = FetchRequest()
        (request.maxWaitMs, request.minBytes, request.maxBytes) = (Int32(Self.fetchWait.wholeMilliseconds), 1, consumer.fetchBytesMax)
        request.isolationLevel = consumer.readsCommitted ? 1 : 0
        // An answer is filled in the order of the request: in a fixed one, the last partitions could starve.
        request.topics = offsets.keys.byTopic().shuffled().map { topic, indexes in
            .with { data in
                data.topic = topic
                data.partitions = indexes.shuffled().map { index in
                    let offset = offsets[TopicPartition(topic, index)] ?? 0
                    return .with { ($0.partition, $0.fetchOffset, $0.partitionMaxBytes) = (index, offset, consumer.partitionBytesMax) }
                }
            }
        }
        let response = try await send(
            request, over: try await open(leader), newest: Self.newestFetchWithNames, timeout: options.requestTimeout + Self.fetchWait)
        try Self.check(response.errorCode, "fetch from \(leader)", nil)
        var answers: [TopicPartition: FetchResponse.PartitionData] = [:]
        for topic in response.responses {
            for partition in topic.partitions { answers[TopicPartition(topic.topic, partition.partitionIndex)] = partition }
        }
        // Beyond a quota the answer is empty, and the client is to wait (KIP-219).
        if answers.isEmpty { try await pause(min(.milliseconds(response.throttleTimeMs), options.requestTimeout)) }
        return answers
    }
}
