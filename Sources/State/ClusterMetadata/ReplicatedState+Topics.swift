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

    /// The name of this kind's own Raft groups in an unclean election; nil if it is in partitions.
    package var electionName: String? { if case .groups(let name, _) = contract.recovery { name } else { nil } }

    /// The kind that an unclean election of a topic, or of an ``electionName``, recovers.
    package init(electedAs name: String) { self = Self.allCases.first { $0.electionName == name } ?? Self(topic: name) }

    /// The unclean elections that precede those of the partitions. The metadata is first, because a node must register its new data
    /// directory there before it can take part in the others. Then each kind precedes those that it refers to, so that it has a leader
    /// which can react to their loss.
    package static let electionNames: [String] = ([.settings] + ordered.reversed().filter { $0 != .settings }).compactMap(\.electionName)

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
