extension BrokerConfigs {
    /// Every broker setting, in the order of the documentation.
    package static let sections: [Section] = declared.map(addingTopicDefaults) + [Section(title: "Without effect", configs: stored)]

    private static func addingTopicDefaults(to section: Section) -> Section {
        guard section.configs.contains(where: { $0.name == logRetentionHours.name }) else { return section }
        return Section(title: section.title, configs: topicDefaults + section.configs)
    }

    /// The broker settings that supply the defaults of topic settings.
    private static let topicDefaults: [ConfigDefinition] = TopicConfigs.all.compactMap { topic in
        guard let name = topic.brokerName, topic.config.effect == .honoured else { return nil }
        return topicDefault(topic, name)
    }

    static func topicDefault(_ topic: TopicConfigs.Definition, _ name: String) -> ConfigDefinition {
        var definition = topic.config
        definition.name = name
        // If it is not set, the setting in coarser units applies, and that one reports the default.
        if !topic.coarser.isEmpty || name == "log.flush.interval.ms" { definition.defaultValue = nil }
        if !topic.coarser.isEmpty {
            definition.documentation += " If not set, \(topic.coarser.map(\.name).joined(separator: ", or else ")) applies."
        }
        return definition
    }
}
