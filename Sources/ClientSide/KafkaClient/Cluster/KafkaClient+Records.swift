import KafkaMessages
import KafkaProtocol
public import NIOCore

/// Where produced records were appended.
public struct ProducedAt: Hashable, Sendable {
    public var partition: Int32
    /// The offset of the first record; -1 with acks = 0.
    public var baseOffset: Int64
    /// Milliseconds since the epoch; -1 if the topic keeps the producer's timestamps.
    public var logAppendTime: Int64
}

/// A position in a partition to start reading at.
public enum OffsetSpec: Hashable, Sendable {
    case earliest
    case latest
    /// The first record with this timestamp or a later one, in milliseconds since the epoch.
    case timestamp(Int64)
}

extension KafkaClient {
    /// Appends record batches to a partition.
    ///
    /// - Parameter acks: -1 waits for all in-sync replicas, 1 for the leader, and 0 for no response.
    public func produce(
        _ records: ByteBuffer, to topic: String, partition: Int32, acks: Int16 = -1, timeout: Duration = .seconds(30)
    ) async throws(KafkaClientError) -> ProducedAt {
        try await retryingAdmin { () async throws(KafkaClientError) in
            try await self.produceOnce(records, to: topic, partition: partition, acks: acks, timeout: timeout, transactionalID: nil)
        }
    }

    func produceOnce(
        _ records: ByteBuffer, to topic: String, partition: Int32, acks: Int16, timeout: Duration, transactionalID: String?
    ) async throws(KafkaClientError) -> ProducedAt {
        let (view, leader) = try await self.leader(of: topic, partition)
        let request = ProduceRequest.with { request in
            request.transactionalId = transactionalID
            request.acks = acks
            request.timeoutMs = Int32(clamping: timeout.wholeMilliseconds)
            request.topicData = [
                .with { data in
                    data.name = topic
                    data.topicId = view.id
                    data.partitionData = [
                        .with {
                            $0.index = partition
                            $0.records = RecordData(records)
                        }
                    ]
                }
            ]
        }
        if acks == 0 {
            try await self.connection(to: .node(leader)).sendWithoutAnswer(request)
            return ProducedAt(partition: partition, baseOffset: -1, logAppendTime: -1)
        }
        let newest = transactionalID == nil ? nil : TransactionVersions.produce
        let response = try await self.send(request, to: .node(leader), newest: newest, timeout: timeout + .seconds(5))
        guard let answer = response.responses.first?.partitionResponses.first else {
            throw .badAnswer(from: "node \(leader)", to: .produce, .truncated)
        }
        try Self.check(answer.errorCode, "partition \(partition) of \(topic)", answer.errorMessage)
        return ProducedAt(partition: partition, baseOffset: answer.baseOffset, logAppendTime: answer.logAppendTimeMs)
    }

    /// Looks up the offset for `spec` in a partition. Returns -1 if no record has that timestamp or a later one.
    public func offset(of spec: OffsetSpec, in topic: String, partition: Int32) async throws(KafkaClientError) -> Int64 {
        try await retryingAdmin { () async throws(KafkaClientError) in
            let (_, leader) = try await self.leader(of: topic, partition)
            let request = ListOffsetsRequest(for: spec, in: [TopicPartition(topic, partition)], committedOnly: false)
            let response = try await self.send(request, to: .node(leader))
            guard let answer = response.topics.first?.partitions.first else {
                throw .badAnswer(from: "node \(leader)", to: .listOffsets, .truncated)
            }
            try Self.check(answer.errorCode, "partition \(partition) of \(topic)", nil)
            return answer.foundOffset
        }
    }

    /// Returns a topic and the leader of one of its partitions, from cached metadata if possible.
    func leader(of name: String, _ index: Int32) async throws(KafkaClientError) -> (ClusterView.Topic, Int32) {
        var topic = try await recentTopic(name)
        // Partitions may have been added since the metadata was cached.
        if index >= topic.partitions.count { topic = try await self.topic(name) }
        guard let partition = topic.partitions.first(where: { $0.index == index }) else {
            throw .refused(
                .unknownTopicOrPartition, about: "partition \(index) of \(name)",
                detail: "the topic has \(topic.partitions.count) partitions")
        }
        guard partition.leader >= 0 else { throw .refused(.leaderNotAvailable, about: "partition \(index) of \(name)", detail: nil) }
        return (topic, partition.leader)
    }
}
