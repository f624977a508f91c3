package import Environment
package import KafkaProtocol

/// Identifies a topic by name or by id.
package enum TopicSelector: Hashable, Sendable {
    case name(String)
    case id(KafkaUUID)
}

extension MetadataImage {
    package func topic(_ selector: TopicSelector) -> TopicRecord? {
        switch selector {
        case .name(let name): topics[name]
        case .id(let id): topic(id: id)
        }
    }

    /// For each name of a deleted topic, the time up to which committed offsets belong to the deleted topic: now, or just before the topic
    /// was created again. A name is omitted if the new topic's id does not contain its creation time.
    package func ends(ofDeleted topics: Set<String>, at now: WallTime) -> [String: WallTime] {
        var ends: [String: WallTime] = [:]
        for name in topics {
            guard let topic = self.topics[name] else {
                ends[name] = now
                continue
            }
            if let made = topic.id.milliseconds { ends[name] = min(now, WallTime(milliseconds: made - 1)) }
        }
        return ends
    }

    /// Decides the deletion of topics. Each succeeds or fails independently.
    /// - Returns: the deleted record or an error for each topic, in request order.
    package func deleteTopics(_ wanted: [TopicSelector]) -> MetadataDecision<[Result<TopicRecord, OperationError>]> {
        var commands: [MetadataCommand] = []
        let outcomes = wanted.map { selector -> Result<TopicRecord, OperationError> in
            guard let topic = topic(selector) else { return .failure(selector.unknownError) }
            if DeletionProtection.covers(topic) {
                return .failure(OperationError(.topicProtected, DeletionProtection.refusal(for: topic.name)))
            }
            commands.append(.deleteTopic(id: topic.id))
            return .success(topic)
        }
        return MetadataDecision(commands, outcomes)
    }
}

extension TopicSelector {
    fileprivate var unknownError: OperationError {
        switch self {
        case .name(let name):
            OperationError(.unknownTopic, "This server does not host this topic-partition: the topic '\(name)' does not exist")
        case .id(let id): OperationError(.unknownTopicID, "This server does not host this topic ID, \(id)")
        }
    }
}
