import Environment

/// The constraints on a topic's settings for SeaweedMQ.
enum PublishingSettings {
    static func problem(with configs: [String: String], at level: FeatureLevel) -> ConfigProblem? {
        let name = TopicConfigs.seaweedmqReset.name
        guard level < FeatureLevel.publishingPositions, configs[name] != nil else { return nil }
        return ConfigProblem("\(name) can be set once every node is upgraded (martlet cluster status)")
    }
}
