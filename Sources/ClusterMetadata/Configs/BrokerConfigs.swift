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

    /// A number that stands in a node's static settings, or else its default.
    public static func number(_ name: String, in settings: [String: String]) -> Int64? {
        (settings[name] ?? byName[name]?.defaultValue).flatMap { Int64($0) }
    }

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
        let (perAddress, overrides) = ("max.connections.per.ip", "max.connections.per.ip.overrides")
        if configs[perAddress] == "0", ConfigKind.list(configs[overrides] ?? "").isEmpty {
            return ConfigProblem(perAddress, "0", allowed: "0 only together with \(overrides): otherwise no client could connect")
        }
        let (low, high) = ("group.min.session.timeout.ms", "group.max.session.timeout.ms")
        guard let least = configs[low].flatMap({ Int64($0) }), let most = configs[high].flatMap({ Int64($0) }), least > most else {
            return nil
        }
        return ConfigProblem(low, String(least), allowed: "at most \(high) (\(most))")
    }

    /// The value in its plain form.
    public static func normalized(_ name: String, _ value: String) throws(ConfigProblem) -> String {
        guard let definition = byName[name] else { throw ConfigProblem(unknown: name, of: "node") }
        return try definition.normalized(value)
    }
}
