package import KafkaMessages

/// The topics whose writes need more or fewer replicas than a majority, as a Martlet node reports them.
package struct InSyncMinimums: Hashable, Sendable {
    private var byTopic: [String: Int] = [:]
    private var leaderless: Set<TopicPartition> = []

    package init() {}

    package init(_ response: DescribeClusterResponse) {
        for minimum in response.inSyncMinimums {
            byTopic[minimum.topic] = Int(minimum.replicas)
            leaderless.formUnion(minimum.leaderless.map { TopicPartition(minimum.topic, $0) })
        }
    }

    /// Nil for a majority.
    package subscript(topic: String) -> Int? { byTopic[topic] }

    /// Whether the partition has an elected leader that needs no other replica. A replica that only serves reads is none.
    package func mayLeadAlone(_ partition: TopicPartition) -> Bool { byTopic[partition.topic] == 1 && !leaderless.contains(partition) }
}
