import Environment
package import KafkaProtocol

/// The topic into which the feature `OffsetsTopic` copies the state of the group coordinators. Every release has reserved its name, so it
/// is never a user's topic.
package enum OffsetsTopic {
    package static let name = "__consumer_offsets"

    /// The command that deletes the topic.
    package static let disableCommand = "martlet cluster configure \(BrokerConfigs.offsetsTopicEnable.name)=false"

    /// What a message about a missing or reserved topic adds if it is this one.
    package static func hint(for topic: String) -> String {
        topic == name ? ". The cluster creates it if \(BrokerConfigs.offsetsTopicEnable.name) is true" : ""
    }

    /// Other values would delete offsets that have not changed for long, or let a reader miss a tombstone.
    private static let fixedConfigs = [
        ConfigUpdate(name: TopicConfigs.cleanupPolicy.name, value: "compact"),
        ConfigUpdate(name: TopicConfigs.deleteRetentionMilliseconds.name, value: "86400000"),
    ]

    /// Creates or deletes the topic, as `offsets.topic.enable` asks.
    /// - Parameter id: for a new topic.
    /// - Returns: why it cannot be created; nil if nothing is in the way.
    package static func followSetting(in image: MetadataImage, id: KafkaUUID, conditions: NodeConditions) -> MetadataDecision<String?> {
        let existing = image.topics[name]
        guard ClusterWideSettings(image).enablesOffsetsTopic else {
            return MetadataDecision(existing.map { [.deleteTopic(id: $0.id)] } ?? [], nil)
        }
        guard existing == nil else { return MetadataDecision([], nil) }
        var configs = [TopicConfigs.segmentBytes.name: "\(16 << 20)"]
        for config in fixedConfigs { configs[config.name] = config.value }
        let factor = min(3, image.nodesForReplicas.count)
        do throws(OperationError) {
            let replicas = try ReplicaPlacer(image, conditions).place(1, replicationFactor: max(1, factor), beside: [], in: image)
            let partitions = replicas.map { PartitionRecord(group: image.nextGroup, replicas: $0) }
            return MetadataDecision([.createTopic(TopicRecord(name: name, id: id, partitions: partitions, configs: configs))], nil)
        } catch {
            return MetadataDecision([], error.message ?? "\(error.kind)")
        }
    }

    /// Why the topic cannot have these settings; nil if it can.
    static func problem(with configs: [String: String]) -> String? {
        if TopicConfigs.remoteStorageEnable.value(in: configs) {
            return "\(name) is a copy that a restored cluster writes again, and cannot use tiered storage"
        }
        return fixedConfigs.first { configs[$0.name] != $0.value }.map { "\(name) needs \($0.name)=\($0.value ?? "")" }
    }
}
