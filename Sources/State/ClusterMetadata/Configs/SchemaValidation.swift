import Environment

/// How a topic checks produced records against the built-in schema registry.
package struct SchemaValidation: Hashable, Sendable {
    /// How the subject of a key or a value is named.
    package enum Strategy: String, CaseIterable, Sendable {
        case topicName = "io.confluent.kafka.serializers.subject.TopicNameStrategy"
        case recordName = "io.confluent.kafka.serializers.subject.RecordNameStrategy"
        case topicRecordName = "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy"
    }

    /// Nil: keys are not checked.
    package let key: Strategy?
    package let value: Strategy?
    /// Whether the data is decoded too.
    package let checksPayloads: Bool

    static let definitions = [
        TopicConfigs.keySchemaValidation.definition, TopicConfigs.keySubjectStrategy.definition,
        TopicConfigs.valueSchemaValidation.definition, TopicConfigs.valueSubjectStrategy.definition,
        TopicConfigs.payloadSchemaValidation.definition,
    ]

    /// Nil if a topic with these settings checks nothing.
    package init?(_ configs: [String: String]) {
        func strategy(_ isOn: TopicKey<Bool>, _ name: TopicKey<String>) -> Strategy? {
            isOn.value(in: configs) ? Strategy(rawValue: name.value(in: configs)) ?? .topicName : nil
        }
        key = strategy(TopicConfigs.keySchemaValidation, TopicConfigs.keySubjectStrategy)
        value = strategy(TopicConfigs.valueSchemaValidation, TopicConfigs.valueSubjectStrategy)
        checksPayloads = TopicConfigs.payloadSchemaValidation.value(in: configs)
        if key == nil, value == nil { return nil }
    }

    /// Whether the checks parse schemas, which is too slow for a core.
    package var parsesSchemas: Bool { checksPayloads || key ?? .topicName != .topicName || value ?? .topicName != .topicName }

    static func problem(with configs: [String: String]) -> ConfigProblem? {
        guard TopicConfigs.payloadSchemaValidation.value(in: configs), SchemaValidation(configs) == nil else { return nil }
        let payload = TopicConfigs.payloadSchemaValidation.name
        let value = TopicConfigs.valueSchemaValidation.name
        return ConfigProblem("\(payload) checks nothing without \(value) or \(TopicConfigs.keySchemaValidation.name)")
    }
}
