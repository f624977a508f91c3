import DisplayText
package import KafkaClient
import KafkaMessages
import KafkaProtocol

/// Deletes a group's committed offsets of some topics. Planning changes nothing.
package struct OffsetDeletion {
    package let group: String
    /// Each new offset is ``OffsetRewind/noOffset``.
    package let plan: [PlannedOffset]
    package let isShare: Bool

    /// - Throws: if the group does not exist, has no offsets of one of the topics, or has members that consume one of them.
    package init(of group: String, topics: [TopicSelection], _ client: KafkaClient) async throws(KafkaClientError) {
        self.group = group
        let description = try await GroupMessages.existing(group, client)
        isShare = description.isShare
        if isShare {
            plan = try await Self.plan(ofShareGroup: description, topics: topics, client)
            return
        }
        for topic in topics.map(\.topic) {
            let readers = description.members.filter { member in
                member.topics?.contains(topic) == true || ((member.assigned ?? []) + (member.target ?? [])).contains { $0.topic == topic }
            }
            guard !readers.isEmpty else { continue }
            throw .refused(
                .groupSubscribedToTopic, about: "group \(group)",
                detail: "these members still subscribe to \(topic): \(GroupMessages.names(of: readers)). Stop or unsubscribe them first")
        }
        let offsets = try topics.select(from: try await client.committedOffsets(of: group), of: group)
        plan = offsets.sorted { $0.key < $1.key }.map { place, committed in
            PlannedOffset(topic: place.topic, partition: place.partition, committed: committed.offset, new: OffsetRewind.noOffset)
        }
    }

    private static func plan(
        ofShareGroup group: GroupDescription, topics: [TopicSelection], _ client: KafkaClient
    ) async throws(KafkaClientError) -> [PlannedOffset] {
        try GroupMessages.requireNoMembers(group, to: "deleting offsets")
        guard topics.allSatisfy({ $0.partitions == nil }) else {
            throw .invalid("a share group's offsets can be deleted only for whole topics")
        }
        let names = Set(topics.map(\.topic))
        let rows = try await ShareGroupAdmin(client, group: group.id).partitions().filter { names.contains($0.topic) }
        if let missing = names.subtracting(rows.map(\.topic)).min() { throw .invalid("group \(group.id) has no offsets of \(missing)") }
        return rows.map { PlannedOffset(topic: $0.topic, partition: $0.partition, committed: $0.startOffset, new: OffsetRewind.noOffset) }
    }

    package func apply(_ client: KafkaClient) async throws(KafkaClientError) {
        if isShare { return try await ShareGroupAdmin(client, group: group).deleteOffsets(of: Set(plan.map(\.topic)).sorted()) }
        try await Self.delete(plan.map { TopicPartition($0.topic, $0.partition) }, of: group, client)
    }

    /// - Throws: if an offset was not deleted. The error names the others that were.
    static func delete(_ places: [TopicPartition], of group: String, _ client: KafkaClient) async throws(KafkaClientError) {
        var topics: [OffsetDeleteRequest.OffsetDeleteRequestTopic] = []
        for (name, places) in Dictionary(grouping: places, by: \.topic).sorted(by: { $0.key < $1.key }) {
            var topic = OffsetDeleteRequest.OffsetDeleteRequestTopic()
            topic.name = name
            topic.partitions = places.map { place in .with { $0.partitionIndex = place.partition } }
            topics.append(topic)
        }
        let request = OffsetDeleteRequest.with {
            $0.groupId = group
            $0.topics = topics
        }
        let response = try await client.retrying { () async throws(KafkaClientError) in
            let response = try await client.send(request, to: .coordinator(group))
            guard response.errorCode.isNone else {
                throw .refused(response.errorCode, about: "deleting offsets of group \(group)", detail: nil)
            }
            return response
        }
        var deleted: [TopicPartition] = []
        var failed: [(place: TopicPartition, code: ErrorCode)] = []
        for topic in response.topics {
            for partition in topic.partitions {
                let place = TopicPartition(topic.name, partition.partitionIndex)
                if partition.errorCode.isNone { deleted.append(place) } else { failed.append((place, partition.errorCode)) }
            }
        }
        guard let (place, code) = failed.first else { return }
        throw .refused(
            code, about: "deleting the offset of \(place) from group \(group)",
            detail: deleted.isEmpty ? nil : "\(code.message) Already changed: the offsets of \(deleted.abridged) were deleted")
    }
}
