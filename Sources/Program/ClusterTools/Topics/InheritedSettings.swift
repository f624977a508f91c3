import ClusterMetadata
package import KafkaMessages

/// The cluster's defaults that a topic needs as its own settings in another cluster, or it would keep or accept other records there.
package enum InheritedSettings {
    /// These are always listed, because the other cluster may have changed its defaults.
    private static let retention: Set = [
        TopicConfigs.cleanupPolicy.name, TopicConfigs.retentionBytes.name, TopicConfigs.retentionMilliseconds.name,
    ]
    /// These are listed if this cluster has changed its defaults.
    private static let others: Set = [
        TopicConfigs.compressionType.name, TopicConfigs.deleteRetentionMilliseconds.name, TopicConfigs.maxCompactionLagMilliseconds.name,
        TopicConfigs.maxMessageBytes.name, TopicConfigs.messageTimestampType.name,
        TopicConfigs.minCompactionLagMilliseconds.name,
    ]
    /// Kafka's numbers for the source of a value (KIP-226).
    private static let topicSource: Int8 = 1
    private static let defaultSource: Int8 = 5

    package static func among(_ configs: [DescribeConfigsResponse.DescribeConfigsResourceResult]) -> [String: String] {
        var inherited: [String: String] = [:]
        for config in configs where config.configSource != topicSource {
            guard retention.contains(config.name) || others.contains(config.name) && config.configSource != defaultSource else { continue }
            inherited[config.name] = config.value
        }
        return inherited
    }
}
