import KafkaMessages
import KafkaProtocol

// Versions up to 9 use topic names. Later ones use only topic ids, which cannot identify the offsets of a deleted topic.
private let newestWithNames: Int16 = 9

extension KafkaClient {
    /// Fetches a group's committed offsets.
    ///
    /// - Parameters:
    ///   - partitions: the partitions to look up; nil for all.
    ///   - stable: wait for open transactions that have pending offsets for these partitions (KIP-447).
    /// - Returns: only the partitions that have a committed offset.
    public func committedOffsets(
        of group: String, _ partitions: [TopicPartition]? = nil, stable: Bool = false
    ) async throws(KafkaClientError) -> [TopicPartition: GroupOffset] {
        let topics = partitions?.byTopic()
        let request = OffsetFetchRequest.with { request in
            request.groupId = group
            request.requireStable = stable
            request.topics = topics?.map { topic, partitions in
                .with {
                    $0.name = topic
                    $0.partitionIndexes = partitions
                }
            }
            request.groups = [
                .with { asked in
                    asked.groupId = group
                    asked.topics = topics?.map { topic, partitions in
                        .with {
                            $0.name = topic
                            $0.partitionIndexes = partitions
                        }
                    }
                }
            ]
        }
        return try await retrying { () async throws(KafkaClientError) in
            let version = try await self.version(of: OffsetFetchRequest.self, at: .coordinator(group)) ?? 0
            if version < 2, partitions == nil {
                throw .invalid("this server is too old to list all offsets of a group: specify the topics")
            }
            let response = try await self.send(request, to: .coordinator(group), newest: newestWithNames)
            return try Self.offsets(in: response, of: group)
        }
    }

    private static func offsets(
        in response: OffsetFetchResponse, of group: String
    ) throws(KafkaClientError) -> [TopicPartition: GroupOffset] {
        var offsets: [TopicPartition: GroupOffset] = [:]
        func note(_ partition: TopicPartition, _ code: ErrorCode, _ offset: Int64, _ epoch: Int32, _ metadata: String?)
            throws(KafkaClientError)
        {
            if code == .unknownTopicOrPartition { return }
            try check(code, "partition \(partition) of group \(group)", nil)
            if offset < 0 { return }
            offsets[partition] = GroupOffset(offset: offset, leaderEpoch: epoch >= 0 ? epoch : nil, metadata: metadata ?? "")
        }
        try check(response.errorCode, "group \(group)", nil)
        for topic in response.topics {
            for p in topic.partitions {
                try note(TopicPartition(topic.name, p.partitionIndex), p.errorCode, p.committedOffset, p.committedLeaderEpoch, p.metadata)
            }
        }
        for answer in response.groups {
            try check(answer.errorCode, "group \(group)", nil)
            for topic in answer.topics {
                for p in topic.partitions {
                    try note(
                        TopicPartition(topic.name, p.partitionIndex), p.errorCode, p.committedOffset, p.committedLeaderEpoch, p.metadata)
                }
            }
        }
        return offsets
    }

    /// Commits offsets for a group that has no members.
    ///
    /// - Throws: ``KafkaClientError/refused(_:about:detail:)`` (`UNKNOWN_MEMBER_ID` if it has members). Some offsets may be committed
    ///   anyway.
    public func commitOffsets(_ offsets: [TopicPartition: GroupOffset], of group: String) async throws(KafkaClientError) {
        try await commitOffsets(offsets, as: Membership(group: group))
    }

    func commitOffsets(_ offsets: [TopicPartition: GroupOffset], as member: Membership) async throws(KafkaClientError) {
        if offsets.isEmpty { return }
        let group = member.group
        let request = OffsetCommitRequest.with { request in
            request.groupId = group
            request.memberId = member.id
            request.generationIdOrMemberEpoch = member.generation
            request.topics = offsets.keys.byTopic().map { topic, partitions in
                .with { data in
                    data.name = topic
                    data.partitions = partitions.map { partition in
                        let offset = offsets[TopicPartition(topic, partition)]
                        return .with {
                            $0.partitionIndex = partition
                            $0.committedOffset = offset?.offset ?? -1
                            $0.committedLeaderEpoch = offset?.leaderEpoch ?? -1
                            $0.committedMetadata = offset?.metadata
                        }
                    }
                }
            }
        }
        try await retryingAdmin { () async throws(KafkaClientError) in
            let response = try await self.send(request, to: .coordinator(group), newest: newestWithNames)
            for topic in response.topics {
                for partition in topic.partitions {
                    try Self.check(partition.errorCode, "partition \(topic.name)-\(partition.partitionIndex) of group \(group)", nil)
                }
            }
        }
    }
}

/// A committed offset.
public struct GroupOffset: Hashable, Sendable {
    /// The offset of the next record to read.
    public var offset: Int64
    /// The leader epoch of the last consumed record; nil if unknown (KIP-320).
    public var leaderEpoch: Int32?
    /// Free-form text that the client committed with the offset.
    public var metadata: String

    public init(offset: Int64, leaderEpoch: Int32? = nil, metadata: String = "") {
        self.offset = offset
        self.leaderEpoch = leaderEpoch
        self.metadata = metadata
    }
}
