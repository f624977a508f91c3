package import Environment

// What an operation would count towards `controller_mutation_rate`. Each is checked by itself, because the quota may reject other
// operations of the same request. Placing one partition stands for placing all, so that a check does not depend on the number requested.
extension MetadataImage {
    /// - Returns: the partitions that the topic would have; 0 if it would be rejected.
    package func partitionsCreated(by topic: TopicCreation, defaults: TopicDefaults, limits: MetadataLimits) -> Int {
        var probe = topic
        var count = topic.assignments.count
        if topic.assignments.isEmpty {
            count = Int(topic.partitions == -1 ? defaults.partitions : topic.partitions)
            probe.partitions = 1
        }
        guard hasRoom(for: count, limits),
            case .success? = createTopics([probe], defaults: defaults, limits: limits, validateOnly: true).value.first
        else { return 0 }
        return count
    }

    /// - Returns: the partitions that would be added; 0 if the increase would be rejected.
    package func partitionsCreated(by increase: PartitionIncrease, limits: MetadataLimits) -> Int {
        guard let current = topics[increase.topic]?.partitions.count else { return 0 }
        let count = Int(increase.count) - current
        var probe = increase
        if increase.assignments == nil { probe.count = Int32(clamping: current + 1) }
        guard hasRoom(for: count, limits), case .success? = createPartitions([probe], limits: limits, validateOnly: true).value.first
        else { return 0 }
        return count
    }

    private func hasRoom(for count: Int, _ limits: MetadataLimits) -> Bool {
        count > 0 && count <= limits.partitionsPerRequestMax && partitionCount + count <= limits.partitionLimit.count
    }
}
