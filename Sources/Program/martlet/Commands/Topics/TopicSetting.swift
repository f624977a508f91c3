import ClusterMetadata
import KafkaClient
import NodeConfig

/// Explains a cluster's rejection of a topic setting. Other servers have other settings, so names are not checked beforehand.
enum TopicSetting {
    /// Names the settings that Martlet accepts only because Kafka's tools set them.
    static func noteIneffective(_ keys: [String]) {
        for key in keys {
            guard let config = TopicConfigs.definition(key)?.config, config.effect == .stored else { continue }
            Console.note("\(key) has no effect in Martlet. \(config.documentation)")
        }
    }

    static func explained(_ error: any Error, keys: [String]) -> any Error {
        guard let error = error as? KafkaClientError, error.code == .invalidConfig,
            let key = keys.first(where: { TopicConfigs.definition($0) == nil && "\(error)".contains($0) })
        else { return error }
        if let meant = TopicConfigs.all.first(where: { $0.brokerName == key || $0.coarser.contains { $0.name == key } }) {
            return KafkaClientError.invalid("\(error); that is a node setting, and the topic setting is \(meant.config.name)")
        }
        let near = Spelling.suggestion(for: key, among: TopicConfigs.all.map(\.config.name))
        return KafkaClientError.invalid("\(error)\(near.isEmpty ? "; `martlet settings --topic` lists the topic settings" : near)")
    }
}
