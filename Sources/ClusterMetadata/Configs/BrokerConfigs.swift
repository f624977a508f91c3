/// The settings of a node: those of Kafka 4.2 that mean something here, and those that its tools ask for. Also what the static file may contain.
/// What there is stands in ``sections``.
public enum BrokerConfigs {
    /// Settings that concern the same.
    public struct Section: Sendable {
        public var title: String
        public var configs: [ConfigDefinition]
    }

    /// In order of name.
    public static let all: [ConfigDefinition] = sections.flatMap(\.configs).sorted { $0.name < $1.name }

    private static let byName = Dictionary(uniqueKeysWithValues: all.map { ($0.name, $0) })

    public static func definition(_ name: String) -> ConfigDefinition? { byName[name] }

    /// What is wrong with a value for a node's setting, in words that name key, value and what is allowed; nil if nothing is.
    public static func validate(key: String, value: String) -> ConfigProblem? {
        do throws(ConfigProblem) {
            _ = try normalized(key, value)
            return nil
        } catch {
            return error
        }
    }

    /// What is wrong with settings taken together; nil if nothing is. Each alone is valid.
    public static func problem(together configs: [String: String]) -> ConfigProblem? {
        let (perAddress, overrides) = (maxConnectionsPerIP, maxConnectionsPerIPOverrides)
        if perAddress.value(in: configs) == 0, ConfigKind.list(overrides.value(in: configs)).isEmpty {
            return ConfigProblem(perAddress.name, "0", allowed: "0 only together with \(overrides.name): otherwise no client could connect")
        }
        let (low, high) = (groupMinSessionTimeoutMilliseconds, groupMaxSessionTimeoutMilliseconds)
        guard let least = low.parse(configs[low.name]), let most = high.parse(configs[high.name]), least > most else { return nil }
        return ConfigProblem(low.name, String(least), allowed: "at most \(high.name) (\(most))")
    }

    /// The value in its plain form.
    public static func normalized(_ name: String, _ value: String) throws(ConfigProblem) -> String {
        guard let definition = byName[name] else { throw ConfigProblem(unknown: name, of: "node") }
        return try definition.normalized(value)
    }
}
