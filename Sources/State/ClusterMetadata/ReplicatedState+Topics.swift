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
