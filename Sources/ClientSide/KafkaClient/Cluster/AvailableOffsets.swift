import KafkaMessages
import KafkaProtocol

/// Looks up offsets for a caller that can use a partial result. A partition without a reachable leader is set aside, and later lookups
/// leave it out without waiting again.
package struct AvailableOffsets: Sendable {
    /// The partitions that were set aside, each with its last error.
    package private(set) var unavailable: [TopicPartition: KafkaClientError] = [:]

    private let client: KafkaClient
    private let patience: Duration

    /// - Parameter patience: how long a partition is retried after the first failure; nil for ``electionTime(_:)``.
    package init(_ client: KafkaClient, patience: Duration? = nil) {
        self.client = client
        self.patience = patience ?? Self.electionTime(client)
    }

    /// How long to wait for a leader before showing a partial result. It covers an ordinary failover.
    package static func electionTime(_ client: KafkaClient) -> Duration { min(.seconds(2), client.options.retryTimeout / 4) }

    /// - Returns: the offsets; -1 if no record has that timestamp or a later one. Unavailable partitions are omitted, and so are those that
    ///   do not exist.
    /// - Throws: if no node returns metadata, or after an error that a retry cannot fix.
    package mutating func offsets(
        of spec: OffsetSpec, in partitions: [TopicPartition], committedOnly: Bool = false
    ) async throws(KafkaClientError) -> [TopicPartition: Int64] {
        var offsets: [TopicPartition: Int64] = [:]
        var open = partitions.filter { unavailable[$0] == nil }
        var failingSince: ContinuousClock.Instant?
        while !open.isEmpty {
            var failures: [TopicPartition: KafkaClientError] = [:]
            for (leader, members) in try await byLeader(open) {
                for (place, result) in await request(spec, in: members, from: leader, committedOnly: committedOnly) {
                    switch result {
                    case .success(let offset): offsets[place] = offset
                    case .failure(let error) where error.isRetriable || error.code == .brokerNotAvailable: failures[place] = error
                    case .failure(let error): throw error
                    }
                }
            }
            let since = failingSince ?? .now
            if failures.isEmpty || ContinuousClock.now - since >= patience {
                unavailable.merge(failures) { $1 }
                break
            }
            open = failures.keys.sorted()
            failingSince = since
            try await client.pause(client.options.retryBackoff)
        }
        return offsets
    }

    /// The partitions that exist, by their current leader, which is -1 for none.
    private func byLeader(_ partitions: [TopicPartition]) async throws(KafkaClientError) -> [(Int32, [TopicPartition])] {
        let client = client
        let names = Set(partitions.map(\.topic)).sorted()
        let wanted = Set(partitions)
        return try await client.retrying { () async throws(KafkaClientError) in
            var byLeader: [Int32: [TopicPartition]] = [:]
            for topic in try await client.cluster(topics: names).topics where topic.error != .unknownTopicOrPartition {
                if topic.error != .leaderNotAvailable { try KafkaClient.check(topic.error, "topic \(topic.name)", nil) }
                for partition in topic.partitions {
                    let place = TopicPartition(topic.name, partition.index)
                    if wanted.contains(place) { byLeader[partition.leader, default: []].append(place) }
                }
            }
            return byLeader.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
        }
    }

    private func request(
        _ spec: OffsetSpec, in members: [TopicPartition], from leader: Int32, committedOnly: Bool
    ) async -> [(TopicPartition, Result<Int64, KafkaClientError>)] {
        func failure(_ code: ErrorCode, _ place: TopicPartition) -> Result<Int64, KafkaClientError> {
            .failure(.refused(code, about: "partition \(place)", detail: nil))
        }
        guard leader >= 0 else { return members.map { ($0, failure(.leaderNotAvailable, $0)) } }
        do throws(KafkaClientError) {
            let request = ListOffsetsRequest(for: spec, in: members, committedOnly: committedOnly)
            var results: [(TopicPartition, Result<Int64, KafkaClientError>)] = []
            for topic in try await client.send(request, to: .node(leader)).topics {
                for partition in topic.partitions {
                    let place = TopicPartition(topic.name, partition.partitionIndex)
                    results.append(
                        (place, partition.errorCode.isNone ? .success(partition.foundOffset) : failure(partition.errorCode, place)))
                }
            }
            return results
        } catch {
            return members.map { ($0, .failure(error)) }
        }
    }
}

extension ListOffsetsRequest {
    init(for spec: OffsetSpec, in partitions: [TopicPartition], committedOnly: Bool) {
        let timestamp: Int64 =
            switch spec {
            case .latest: -1
            case .earliest: -2
            case .timestamp(let time): time
            }
        self.init()
        replicaId = -1
        isolationLevel = committedOnly ? 1 : 0
        topics = partitions.byTopic().map { topic, indexes in
            .with { data in
                data.name = topic
                data.partitions = indexes.map { index in
                    .with {
                        $0.partitionIndex = index
                        $0.timestamp = timestamp
                    }
                }
            }
        }
    }
}

extension ListOffsetsResponse.ListOffsetsPartitionResponse {
    /// v0 returns a list of offsets instead, newest first.
    var foundOffset: Int64 { offset >= 0 ? offset : oldStyleOffsets.first ?? -1 }
}
