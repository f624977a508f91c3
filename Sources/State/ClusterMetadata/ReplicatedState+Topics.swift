package import Environment

extension ReplicatedState {
    /// The kind that a topic holds.
    package init(topic name: String) { self = Self.allCases.first { $0.topicName == name } ?? .records }

    /// The internal topic of one partition that holds this kind; nil if there is none.
    package var topicName: String? {
        switch self {
        case .schemas: RegistryTopic.name
        case .settings, .records, .deliveries, .groups, .producers, .publishing, .mirroring: nil
        }
    }

    /// The internal topics whose content this kind can refer to.
    package var prerequisiteTopics: [String] { contract.dependencies.compactMap(\.topicName) }
}

extension TopicRecord {
    /// Whether no operator has enabled or disabled tiered storage for the topic.
    package var leavesTieringOpen: Bool { configs[TopicConfigs.remoteStorageEnable.name] == nil }

    /// Enables tiered storage for a topic on which archived state depends. An operator's explicit setting stays.
    package var tieringCommands: [MetadataCommand] {
        let update = ConfigUpdate(name: TopicConfigs.remoteStorageEnable.name, value: "true")
        return leavesTieringOpen ? [.setTopicConfigs(topic: id, [update])] : []
    }
}
