import Environment

/// What `min.insync.replicas` means for one topic. Raft needs a majority of three or more replicas in any case, so only a higher value
/// has an effect there. With two replicas, the value decides whether one may continue alone.
package struct InSyncRule: Sendable {
    private let ofTopic: Int?
    private let ofBroker: Int?
    /// Such a topic was promised two copies of two replicas, whatever the broker setting says.
    private let predatesLoneVoters: Bool

    /// - Parameter topic: nil for a topic that would be created now.
    package init(of topic: TopicRecord?, in image: MetadataImage, _ broker: BrokerSettings) {
        let key = TopicConfigs.minInSyncReplicas
        ofTopic = key.parse(topic?.configs[key.name])
        ofBroker = key.parse(broker.explicitText(key.name))
        predatesLoneVoters =
            image.featureLevel < .loneVoters || topic?.partitions.contains { $0.group < image.loneVoters.firstPartition } == true
    }

    private func value(forReplicas count: Int) -> Int { ofTopic ?? (count == 2 && predatesLoneVoters ? 2 : ofBroker ?? 1) }

    /// Whether one of two replicas accepts writes without the other.
    package var allowsOneCopy: Bool { value(forReplicas: 2) == 1 }

    /// The copies that the leader must have before it acknowledges a write with `acks=all`. As in Kafka, these are at most the replicas.
    /// The new replicas of a reassignment do not count until it ends, so that raising the replication factor stops no write.
    package func copies(of partition: PartitionRecord, in image: MetadataImage) -> Int {
        let count = min(partition.replicas.count, image.moves[partition.group]?.count ?? .max)
        return min(count, value(forReplicas: count))
    }

    /// The replicas that a write with `acks=all` needs, with Raft's majority.
    package func needed(ofReplicas count: Int) -> Int { min(count, max(value(forReplicas: count), count == 2 ? 1 : count / 2 + 1)) }

    /// For the health verdict: how many replicas the topic's writes need; nil if that is a majority.
    package func exception(for topic: TopicRecord, in image: MetadataImage) -> Int? {
        // The partitions differ after a reassignment of only some of them.
        let counts = Set(topic.partitions.lazy.map(\.replicas.count))
        if let most = counts.filter({ needed(ofReplicas: $0) > $0 / 2 + 1 }).max() { return needed(ofReplicas: most) }
        guard counts.contains(2), allowsOneCopy else { return nil }
        let canGrant = image.featureLevel >= .loneVoters && !topic.partitions.contains { image.loneVoters.needsConfirmation($0.group) }
        return canGrant ? 1 : nil
    }
}
