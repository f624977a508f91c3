import ClusterMetadata
import KafkaMessages
import NodeConfig

/// A setting of a topic or a node, with its entry in the reference.
struct SettingRow: Encodable {
    var name: String
    /// Nil if the setting has no value, or is a secret.
    var value: String?
    /// Kafka's number for the config source (KIP-226).
    var source: Int8
    var meaning: String?
    var allowed: String?
    /// False if Martlet only stores the setting, because Kafka's tools set it.
    var hasEffect = true

    private static let reference = Dictionary(
        SettingTable.sections().flatMap(\.settings).flatMap { entry in ([entry.name] + entry.alsoCalled).map { ($0, entry.meaning) } }
    ) { first, _ in first }

    init(ofTopic config: DescribeConfigsResponse.DescribeConfigsResourceResult) {
        self.init(config, TopicConfigs.definition(config.name)?.config)
    }

    init(ofNode config: DescribeConfigsResponse.DescribeConfigsResourceResult) {
        self.init(config, BrokerConfigs.definition(config.name))
        meaning = meaning ?? Self.reference[config.name] ?? config.documentation
    }

    private init(_ config: DescribeConfigsResponse.DescribeConfigsResourceResult, _ definition: ConfigDefinition?) {
        name = config.name
        value = config.value
        source = config.configSource
        meaning = definition?.documentation
        allowed = definition?.allowed
        hasEffect = definition?.effect != .stored
    }
}
