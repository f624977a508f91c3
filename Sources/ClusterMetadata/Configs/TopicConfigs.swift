/// Every setting that a topic of Kafka 4.2 has, and what later releases brought against hostile records.
public enum TopicConfigs {
    /// A topic's setting, and where its default comes from.
    public struct Definition: Sendable {
        public var config: ConfigDefinition
        /// The nodes' setting that stands in when the topic has none; nil: only the default does.
        public var brokerName: String?
        /// Older nodes' settings in other units, which count when `brokerName` is not set: name and milliseconds of a unit.
        public var coarser: [(name: String, unit: Int64)] = []
    }

    /// In order of name.
    public static let all: [Definition] = (honoured + withoutEffect).sorted { $0.config.name < $1.config.name }

    private static let byName = Dictionary(uniqueKeysWithValues: all.map { ($0.config.name, $0) })

    public static func definition(_ name: String) -> Definition? { byName[name] }

    /// What is wrong with a value for a topic's setting; nil if nothing is.
    public static func validate(key: String, value: String) -> ConfigProblem? {
        do throws(ConfigProblem) {
            _ = try normalized(key, value)
            return nil
        } catch {
            return error
        }
    }

    /// The value in its plain form.
    public static func normalized(_ name: String, _ value: String) throws(ConfigProblem) -> String {
        guard let definition = byName[name] else { throw ConfigProblem(unknown: name, of: "topic") }
        return try definition.config.normalized(value)
    }

    /// What is wrong with a topic's settings taken together; nil if nothing is. Each alone is valid.
    public static func problem(together configs: [String: String]) -> ConfigProblem? {
        let (low, high) = (minCompactionLagMilliseconds, maxCompactionLagMilliseconds)
        if let least = low.parse(configs[low.name]), let most = high.parse(configs[high.name]), least > most {
            return ConfigProblem(low.name, String(least), allowed: "at most \(high.name) (\(most))")
        }
        return nil
    }
}
