import KafkaMessages
import KafkaProtocol

/// The offset range and the size of a partition.
public struct PartitionContents: Hashable, Sendable {
    /// The log start offset.
    public var start: Int64
    /// The offset that the next record gets.
    public var end: Int64
    /// The size of one replica on disk; nil if the server does not report it.
    public var bytes: Int64?
    /// Nil if the topic is not compacted, or the server does not report it.
    public var compaction: CompactionState?
}

/// The compaction progress of one replica.
public struct CompactionState: Hashable, Sendable, Encodable {
    /// Bytes that have not been compacted yet.
    public var dirtyBytes: Int64
    /// Bytes that compaction has removed since the node started.
    public var savedBytes: Int64
    /// The time of the last compaction, in milliseconds since the epoch; nil if there was none since the node started.
    public var lastMs: Int64?
}

extension KafkaClient {
    /// Looks up the offset for `spec` in many partitions, with one request per leader.
    ///
    /// - Returns: the offsets; -1 if no record has that timestamp or a later one. Partitions that do not exist are omitted.
    public func offsets(
        of spec: OffsetSpec, in partitions: [TopicPartition], committedOnly: Bool = false
    ) async throws(KafkaClientError) -> [TopicPartition: Int64] {
        try await retrying { () async throws(KafkaClientError) in
            var offsets: [TopicPartition: Int64] = [:]
            for (leader, members) in try await self.byLeader(partitions) {
                offsets.merge(try await self.offsets(at: spec, in: members, ledBy: leader, committedOnly: committedOnly)) { $1 }
            }
            return offsets
        }
    }

    /// The start offset, end offset and size of partitions that one node leads. Does not retry.
    public func contents(of partitions: [TopicPartition], ledBy leader: Int32) async throws(KafkaClientError) -> [TopicPartition:
        PartitionContents]
    {
        let starts = try await offsets(at: .earliest, in: partitions, ledBy: leader)
        let ends = try await offsets(at: .latest, in: partitions, ledBy: leader)
        let held = try await held(of: partitions, on: leader)
        return ends.reduce(into: [:]) { contents, end in
            contents[end.key] = PartitionContents(
                start: starts[end.key] ?? end.value, end: end.value, bytes: held[end.key]?.bytes,
                compaction: held[end.key]?.compaction)
        }
    }

    private func offsets(
        at spec: OffsetSpec, in members: [TopicPartition], ledBy leader: Int32, committedOnly: Bool = false
    ) async throws(KafkaClientError) -> [TopicPartition: Int64] {
        let request = ListOffsetsRequest(for: spec, in: members, committedOnly: committedOnly)
        var offsets: [TopicPartition: Int64] = [:]
        for topic in try await send(request, to: .node(leader)).topics {
            for partition in topic.partitions {
                let place = TopicPartition(topic.name, partition.partitionIndex)
                try Self.check(partition.errorCode, "partition \(place)", nil)
                offsets[place] = partition.foundOffset
            }
        }
        return offsets
    }

    /// - Returns: an empty result if the server does not support DescribeLogDirs.
    private func held(
        of partitions: [TopicPartition], on node: Int32
    ) async throws(KafkaClientError) -> [TopicPartition: (bytes: Int64, compaction: CompactionState?)] {
        guard try await version(of: DescribeLogDirsRequest.self, at: .node(node)) != nil else { return [:] }
        let request = DescribeLogDirsRequest.with { request in
            request.includeCompaction = true
            request.topics = partitions.byTopic().map { topic, partitions in
                .with {
                    $0.topic = topic
                    $0.partitions = partitions
                }
            }
        }
        var held: [TopicPartition: (bytes: Int64, compaction: CompactionState?)] = [:]
        for directory in try await send(request, to: .node(node)).results {
            for topic in directory.topics {
                for partition in topic.partitions where !partition.isFutureKey {
                    let compaction = CompactionState(
                        dirtyBytes: partition.dirtyBytes, savedBytes: partition.compactedBytes,
                        lastMs: partition.compactedAtMs < 0 ? nil : partition.compactedAtMs)
                    held[TopicPartition(topic.name, partition.partitionIndex)] =
                        (partition.partitionSize, partition.dirtyBytes < 0 ? nil : compaction)
                }
            }
        }
        return held
    }

    func byLeader(_ partitions: [TopicPartition]) async throws(KafkaClientError) -> [(Int32, [TopicPartition])] {
        let topics = Set(partitions.map(\.topic)).sorted()
        if topics.isEmpty { return [] }
        let view = try await cluster(topics: topics)
        var byLeader: [Int32: [TopicPartition]] = [:]
        var leaders: [TopicPartition: Int32] = [:]
        for topic in view.topics where topic.error != .unknownTopicOrPartition {
            if topic.error != .leaderNotAvailable { try Self.check(topic.error, "topic \(topic.name)", nil) }
            for partition in topic.partitions { leaders[TopicPartition(topic.name, partition.index)] = partition.leader }
        }
        for place in partitions {
            guard let leader = leaders[place] else { continue }
            guard leader >= 0 else { throw .refused(.leaderNotAvailable, about: "partition \(place)", detail: nil) }
            byLeader[leader, default: []].append(place)
        }
        return byLeader.sorted { $0.key < $1.key }
    }
}
