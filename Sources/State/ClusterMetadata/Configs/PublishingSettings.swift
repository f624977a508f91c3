import Environment
import HashTreeCollections

/// The constraints on a topic's settings for SeaweedMQ.
enum PublishingSettings {
    static func problem(with configs: [String: String]) -> ConfigProblem? {
        let offsets = TopicConfigs.seaweedmqOffsetsEnable
        if offsets.value(in: configs), let target = NamespacedName(TopicConfigs.seaweedmqTopic.value(in: configs)),
            target.namespace != PublishedCommit.namespace
        {
            return ConfigProblem("\(offsets.name) needs the namespace kafka in seaweedmq.topic: SeaweedFS's Kafka gateway serves no other")
        }
        return nil
    }

    /// Two topics would overwrite each other's offsets at one destination, so that groups could skip records.
    /// - Parameter topic: nil for a new one.
    static func problem(with configs: [String: String], of topic: String?, in image: MetadataImage) -> ConfigProblem? {
        let setting = TopicConfigs.seaweedmqTopic
        let offsets = TopicConfigs.seaweedmqOffsetsEnable
        let destination = setting.value(in: configs)
        guard offsets.value(in: configs), !destination.isEmpty,
            image.topics.values.contains(where: {
                $0.name != topic && $0.configs[setting.name] == destination && offsets.value(in: $0.configs)
            })
        else { return nil }
        return ConfigProblem("another topic copies its offsets to \(destination): set another \(setting.name)")
    }

    /// Sets `seaweedmq.owner` in a resource's new settings, if it is a topic. The value that a client sends for it has no effect.
    static func assignOwner(in new: inout [String: String], after alteration: ConfigAlteration, from old: [String: String]) {
        guard case .topic = alteration.resource else { return }
        let topic = TopicConfigs.seaweedmqTopic
        let owner = TopicConfigs.seaweedmqOwner.name
        if topic.value(in: new).isEmpty {
            new[owner] = nil
        } else if alteration.takesOverPublishing || topic.value(in: new) != topic.value(in: old) {
            new[owner] = alteration.client?.description
        } else {
            new[owner] = old[owner]
        }
    }

    /// Whether the topic is published to a namespace that SeaweedFS's Kafka gateway does not serve. The gateway needs raw values.
    static func defaultsToEnvelope(_ configs: [String: String]) -> Bool {
        NamespacedName(TopicConfigs.seaweedmqTopic.value(in: configs)).map { $0.namespace != PublishedCommit.namespace } ?? false
    }

    /// Gives a new publication the envelope, which keeps headers and null values. The format is stored as a setting, because a topic
    /// without one is published as `raw` by all releases.
    /// - Parameter old: empty for a new topic.
    static func assignFormat(in new: inout [String: String], from old: [String: String]) {
        let topic = TopicConfigs.seaweedmqTopic
        let format = TopicConfigs.seaweedmqFormat
        let raw = PublishingFormat.raw.rawValue
        guard new[format.name] == nil else { return }
        if defaultsToEnvelope(new) {
            let keepsRawValues = topic.value(in: new) == topic.value(in: old) && format.value(in: old) == raw
            if !keepsRawValues { new[format.name] = PublishingFormat.envelope.rawValue }
        } else if topic.value(in: new).isEmpty, defaultsToEnvelope(old), old[format.name] == nil {
            // The publication may be resumed, and its destination has raw values.
            new[format.name] = raw
        }
    }

    /// SeaweedMQ cannot read or compact a topic that has both raw values and rows.
    static func problem(with configs: [String: String], after former: [String: String]) -> ConfigProblem? {
        let topic = TopicConfigs.seaweedmqTopic
        let format = TopicConfigs.seaweedmqFormat
        let destination = topic.value(in: configs)
        let raw = PublishingFormat.raw.rawValue
        guard !destination.isEmpty, destination == topic.value(in: former),
            (format.value(in: configs) == raw) != (format.value(in: former) == raw)
        else { return nil }
        return ConfigProblem("\(destination) has records in another format: to change \(format.name), also set another \(topic.name)")
    }
}
