import DisplayText
package import KafkaClient

/// Copies committed offsets, with their metadata, from one group to another. Planning changes nothing.
package struct OffsetCopy {
    package let isFromShareGroup: Bool
    package let plan: [PlannedOffset]
    /// The partitions of the copied topics in which only the target group has an offset. They keep it.
    package let kept: [TopicPartition]
    private let target: GroupPositions
    private let source: [TopicPartition: GroupOffset]

    /// The source group may have members. An offset outside a partition's range is clamped to that range.
    /// - Parameter topics: empty for all topics of the source group.
    /// - Throws: if the source group does not exist, or has no offsets of one of the topics.
    package init(from other: String, to target: GroupPositions, topics: [TopicSelection], _ client: KafkaClient)
        async throws(KafkaClientError)
    {
        let group = target.group
        guard other != group else { throw .invalid("group \(group) is both the source and the target: name two groups") }
        let origin = try GroupPositions(of: try await GroupMessages.existing(other, client), client)
        let all = try await origin.current()
        guard !all.isEmpty else { throw .invalid("group \(other) has no committed offsets to copy") }
        let source = topics.isEmpty ? all : try topics.select(from: all, of: other)
        let committed = try await target.current()
        let whole = Set(topics.isEmpty ? all.keys.map(\.topic) : topics.filter { $0.partitions == nil }.map(\.topic))
        self.target = target
        self.source = source
        isFromShareGroup = origin.isShare
        kept = committed.keys.filter { source[$0] == nil && whole.contains($0.topic) }.sorted()
        plan = try await client.planReset(of: source.keys.sorted(), to: .each(source.mapValues(\.offset)), committed: committed)
    }

    /// Commits the planned offsets, which creates the target group if necessary. That group must have no members.
    package func apply() async throws(KafkaClientError) {
        var offsets: [TopicPartition: GroupOffset] = [:]
        for row in plan {
            let place = TopicPartition(row.topic, row.partition)
            offsets[place] = GroupOffset(offset: row.new, metadata: source[place]?.metadata ?? "")
        }
        try await target.move(to: offsets)
    }
}

extension [TopicSelection] {
    /// The selected ones of a group's committed offsets.
    /// - Throws: if the group has no offset of a named topic or partition.
    func select(from committed: [TopicPartition: GroupOffset], of group: String) throws(KafkaClientError) -> [TopicPartition: GroupOffset] {
        let byTopic = Dictionary(grouping: committed.keys, by: \.topic)
        var selected: [TopicPartition: GroupOffset] = [:]
        for selection in self {
            guard let all = byTopic[selection.topic] else {
                let others = byTopic.isEmpty ? "it has none at all" : "it has offsets of \(byTopic.keys.sorted().abridged)"
                throw .invalid("group \(group) has no committed offsets of topic \(selection.topic): \(others)")
            }
            for place in selection.partitions?.map({ TopicPartition(selection.topic, $0) }) ?? all {
                guard let offset = committed[place] else { throw .invalid("group \(group) has no committed offset of partition \(place)") }
                selected[place] = offset
            }
        }
        return selected
    }
}
