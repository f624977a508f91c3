import Environment

/// The topic settings: all of Kafka 4.2, some of later releases, and Martlet's own.
package enum TopicConfigs {
    /// A topic's setting, and where its default comes from.
    package struct Definition: Sendable {
        package var config: ConfigDefinition
        /// The broker setting that applies when the topic sets no value; nil if there is none.
        package var brokerName: String?
        /// Broker settings in coarser units, which apply when `brokerName` is not set. `unit` is in milliseconds.
        package var coarser: [(name: String, unit: Int64)] = []
    }

    /// Sorted by name.
    package static let all: [Definition] = (honoured + withoutEffect).sorted { $0.config.name < $1.config.name }

    private static let byName = Dictionary(uniqueKeysWithValues: all.map { ($0.config.name, $0) })

    package static func definition(_ name: String) -> Definition? { byName[name] }

    /// Checks a value for a topic setting. Returns nil if it is valid.
    package static func validate(key: String, value: String) -> ConfigProblem? {
        do throws(ConfigProblem) {
            _ = try normalized(key, value)
            return nil
        } catch {
            return error
        }
    }

    /// Validates a value, and returns its canonical form.
    package static func normalized(_ name: String, _ value: String) throws(ConfigProblem) -> String {
        guard let definition = byName[name] else { throw ConfigProblem(unknown: name, of: "topic") }
        return try definition.config.normalized(value)
    }

    /// Like ``problem(together:)``, with the constraints of the internal topics, of schema validation and of publishing.
    static func problem(
        together configs: [String: String], in image: MetadataImage, ofExisting topic: String? = nil, after former: [String: String] = [:]
    ) -> ConfigProblem? {
        if topic == RegistryTopic.name, let problem = RegistryTopic.problem(with: configs) { return ConfigProblem(problem) }
        if topic == OffsetsTopic.name, let problem = OffsetsTopic.problem(with: configs) { return ConfigProblem(problem) }
        if let problem = DeletionProtection.problem(with: configs, of: topic, after: former) { return problem }
        return problem(together: configs) ?? SchemaValidation.problem(with: configs)
            ?? PublishingSettings.problem(with: configs) ?? PublishingSettings.problem(with: configs, after: former)
            ?? ImportLoops(image).problem(with: configs) ?? PublishingSettings.problem(with: configs, of: topic, in: image)
    }

    /// Checks the constraints between settings that are each valid. Returns nil if they hold.
    package static func problem(together configs: [String: String]) -> ConfigProblem? {
        let low = minCompactionLagMilliseconds
        let high = maxCompactionLagMilliseconds
        if let least = low.parse(configs[low.name]), let most = high.parse(configs[high.name]), least > most {
            return ConfigProblem(low.name, String(least), allowed: "at most \(high.name) (\(most))")
        }
        return nil
    }
}
