import KafkaMessages
import KafkaProtocol

/// The newest versions in which the producer adds partitions to its transaction explicitly and keeps its epoch. Later versions imply
/// KIP-890, which not every server supports.
enum TransactionVersions {
    static let produce: Int16 = 11
    static let addPartitions: Int16 = 3
    static let offsetCommit: Int16 = 4
    static let end: Int16 = 4
}

/// The result of sending records to one partition.
struct Delivery: Sendable {
    /// The offsets of the acknowledged records, which are a prefix of those sent.
    var offsets: [Int64] = []
    /// Why the remaining records were not acknowledged.
    var failure: KafkaClientError?
}

// A producer's requests. Each is idempotent, and is retried.
extension KafkaClient {
    /// How long a node may take to learn of a topic that was created through another node.
    private static let topicChangeTime: Duration = .seconds(3)

    /// Returns a topic's partition count. Auto-creates a missing topic if the cluster allows that.
    func partitionCount(of name: String) async throws(KafkaClientError) -> Int32 {
        let deadline = ContinuousClock.now + Self.topicChangeTime
        return try await retryingAdmin { () async throws(KafkaClientError) in
            let topic = try await self.cluster(topics: [name], creating: true).topic(name)
            if let topic, !topic.partitions.isEmpty { return Int32(clamping: topic.partitions.count) }
            let code = topic?.error ?? .unknownTopicOrPartition
            let mayCome = code.isNone || (code == .unknownTopicOrPartition && ContinuousClock.now < deadline)
            throw .refused(mayCome ? .leaderNotAvailable : code, about: "topic \(name)", detail: nil)
        }
    }

    /// - Parameter former: the session to replace. Sending it keeps a fenced producer from fencing its successor (KIP-360).
    func beginSession(_ options: ProducerOptions, after former: ProducerSession? = nil) async throws(KafkaClientError) -> ProducerSession {
        let name = options.transactionalID
        let request = InitProducerIdRequest.with {
            $0.transactionalId = name
            $0.transactionTimeoutMs = Int32(clamping: options.transactionTimeout.wholeMilliseconds)
            $0.producerId = former?.id ?? -1
            $0.producerEpoch = former?.epoch ?? -1
        }
        return try await retrying { () async throws(KafkaClientError) in
            // Load the metadata, so that other nodes are known if the first one dies.
            _ = try await self.known()
            let response = try await self.send(request, to: name.map { .transactionCoordinator($0) } ?? .any)
            try Self.check(response.errorCode, name.map(CoordinatorKind.transaction.about) ?? "a producer id", nil)
            return ProducerSession(id: response.producerId, epoch: response.producerEpoch, transactionalID: name)
        }
    }

    /// Sends the batches one at a time, and stops at the first failure.
    func deliver(_ batches: [ProducerSession.Batch], to place: TopicPartition, transactionalID: String?) async -> Delivery {
        var delivery = Delivery()
        do throws(KafkaClientError) {
            for batch in batches {
                let produced = try await retrying { () async throws(KafkaClientError) in
                    do throws(KafkaClientError) {
                        return try await self.produceOnce(
                            batch.bytes, to: place.topic, partition: place.partition, acks: -1, timeout: self.options.requestTimeout,
                            transactionalID: transactionalID)
                    } catch .refused(.brokerNotAvailable, let about, _) {
                        throw .refused(.leaderNotAvailable, about: about, detail: "it led \(place), and is no longer listed")
                    }
                }
                delivery.offsets += (0..<Int64(batch.count)).map { produced.baseOffset &+ $0 }
            }
        } catch {
            delivery.failure = error
        }
        return delivery
    }

    func add(_ partitions: Set<TopicPartition>, to name: String, _ session: ProducerSession) async throws(KafkaClientError) {
        let request = AddPartitionsToTxnRequest.with {
            $0.v3AndBelowTransactionalId = name
            $0.v3AndBelowProducerId = session.id
            $0.v3AndBelowProducerEpoch = session.epoch
            $0.v3AndBelowTopics = partitions.byTopic().map { topic, indexes in
                .with {
                    $0.name = topic
                    $0.partitions = indexes
                }
            }
        }
        try await retrying { () async throws(KafkaClientError) in
            let response = try await self.send(request, to: .transactionCoordinator(name), newest: TransactionVersions.addPartitions)
            for topic in response.resultsByTopicV3AndBelow {
                // Skip OPERATION_NOT_ATTEMPTED: another partition carries the actual error.
                for result in topic.resultsByPartition where result.partitionErrorCode != .operationNotAttempted {
                    try Self.check(result.partitionErrorCode, "\(topic.name)-\(result.partitionIndex) in transaction \(name)", nil)
                }
            }
        }
    }

    func add(_ consumed: ConsumedOffsets, to name: String, _ session: ProducerSession) async throws(KafkaClientError) {
        let member = consumed.member
        let announcement = AddOffsetsToTxnRequest.with {
            $0.transactionalId = name
            $0.producerId = session.id
            $0.producerEpoch = session.epoch
            $0.groupId = member.group
        }
        let about = "offsets of group \(member.group) in transaction \(name)"
        try await retrying { () async throws(KafkaClientError) in
            try Self.check(try await self.send(announcement, to: .transactionCoordinator(name)).errorCode, about, nil)
        }
        var request = TxnOffsetCommitRequest()
        request.transactionalId = name
        request.producerId = session.id
        request.producerEpoch = session.epoch
        request.groupId = member.group
        request.memberId = member.id
        request.generationId = member.generation
        request.topics = consumed.offsets.keys.byTopic().map { topic, indexes in
            .with { data in
                data.name = topic
                data.partitions = indexes.map { index in
                    .with {
                        $0.partitionIndex = index
                        $0.committedOffset = consumed.offsets[TopicPartition(topic, index)] ?? -1
                        $0.committedLeaderEpoch = consumed.leaderEpoch(of: TopicPartition(topic, index)) ?? -1
                    }
                }
            }
        }
        try await retrying { () async throws(KafkaClientError) in
            let response = try await self.send(request, to: .coordinator(member.group), newest: TransactionVersions.offsetCommit)
            for partition in response.topics.flatMap(\.partitions) { try Self.check(partition.errorCode, about, nil) }
        }
    }

    func endTransaction(_ name: String, _ session: ProducerSession, commits: Bool) async throws(KafkaClientError) {
        let request = EndTxnRequest.with {
            $0.transactionalId = name
            $0.producerId = session.id
            $0.producerEpoch = session.epoch
            $0.committed = commits
        }
        try await retrying { () async throws(KafkaClientError) in
            let response = try await self.send(request, to: .transactionCoordinator(name), newest: TransactionVersions.end)
            try Self.check(response.errorCode, CoordinatorKind.transaction.about(name), nil)
        }
    }
}
