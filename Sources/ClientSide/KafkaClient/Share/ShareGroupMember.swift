import KafkaMessages
import KafkaProtocol

/// Keeps a consumer in its share group with heartbeats, and knows its assignment.
actor ShareGroupMember {
    nonisolated let group: String
    nonisolated let id: String
    nonisolated let topics: [String]
    private let client: KafkaClient
    private var epoch: Int32 = 0
    private var partitions: [TopicIDPartition] = []
    private var heartbeats: Task<Void, Never>?
    private var failure: KafkaClientError?
    private var isClosed = false

    init(_ client: KafkaClient, group: String, topics: [String]) {
        var random = SystemRandomNumberGenerator()
        id = "\(KafkaUUID.random(using: &random))"
        self.client = client
        self.group = group
        self.topics = topics
    }

    /// The assigned partitions. The first call starts the heartbeats, and so does the call after one that has thrown.
    func assignment() throws(KafkaClientError) -> [TopicIDPartition] {
        if let error = failure.take() { throw error }
        if heartbeats == nil, !isClosed { heartbeats = Task { await sendHeartbeats() } }
        return partitions
    }

    func leave() async {
        isClosed = true
        guard let running = heartbeats else { return }
        running.cancel()
        await running.value
        // If this fails, the coordinator removes the member when its session ends.
        for _ in 0..<2 {
            do throws(KafkaClientError) {
                guard try await client.send(request(epoch: -1), to: .coordinator(group)).errorCode.retriable else { return }
            } catch {
                if case .timedOut = error { return }
            }
            // The coordinator may have moved since the last heartbeat.
            await client.doubtView()
        }
    }

    private func sendHeartbeats() async {
        // A new group's partitions take a moment to become assignable, so the first heartbeats come sooner than the interval.
        var early = Duration.milliseconds(20)
        do throws(KafkaClientError) {
            while true {
                let interval = try await client.retrying { @Sendable () async throws(KafkaClientError) in try await self.heartbeat() }
                early = min(early * 2, interval)
                try await client.pause(partitions.isEmpty ? early : interval)
            }
        } catch {
            failure = error
            heartbeats = nil
        }
    }

    /// - Returns: the time until the next one.
    private func heartbeat() async throws(KafkaClientError) -> Duration {
        var request = request(epoch: epoch)
        // With the topics, the coordinator always returns the assignment, so a lost response needs no handling.
        request.subscribedTopicNames = topics
        let response = try await client.send(request, to: .coordinator(group))
        if epoch > 0, [.unknownMemberId, .fencedMemberEpoch, .groupIdNotFound].contains(response.errorCode) {
            epoch = 0
            return client.options.retryBackoff
        }
        try KafkaClient.check(response.errorCode, "share group \(group)", response.errorMessage)
        epoch = response.memberEpoch
        if let assigned = response.assignment?.topicPartitions {
            partitions = assigned.flatMap { topic in topic.partitions.map { TopicIDPartition(topic: topic.topicId, index: $0) } }.sorted()
        }
        return .milliseconds(max(10, response.heartbeatIntervalMs))
    }

    private func request(epoch: Int32) -> ShareGroupHeartbeatRequest {
        .with {
            $0.groupId = group
            $0.memberId = id
            $0.memberEpoch = epoch
            $0.rackId = nil
            $0.subscribedTopicNames = nil
        }
    }
}
