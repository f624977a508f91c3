/// The broker settings: those of Kafka 4.2 that have an effect in Martlet, and those that Kafka's tools expect. The configuration file
/// accepts them too. ``sections`` lists them.
package enum BrokerConfigs {
    /// Related settings, as the documentation groups them.
    package struct Section: Sendable {
        package var title: String
        package var configs: [ConfigDefinition]
    }

    /// Sorted by name.
    package static let all: [ConfigDefinition] = sections.flatMap(\.configs).sorted { $0.name < $1.name }

    private static let byName = Dictionary(uniqueKeysWithValues: all.map { ($0.name, $0) })

    package static func definition(_ name: String) -> ConfigDefinition? { byName[name] }

    /// Checks a value for a broker setting. Returns nil if it is valid.
    package static func validate(key: String, value: String) -> ConfigProblem? {
        do throws(ConfigProblem) {
            _ = try normalized(key, value)
            return nil
        } catch {
            return error
        }
    }

    /// Checks the constraints between settings that are each valid. Returns nil if they hold.
    package static func problem(together configs: [String: String]) -> ConfigProblem? {
        let perAddress = maxConnectionsPerIP
        let overrides = maxConnectionsPerIPOverrides
        if perAddress.value(in: configs) == 0, ConfigKind.list(overrides.value(in: configs)).isEmpty {
            return ConfigProblem(perAddress.name, "0", allowed: "0 only together with \(overrides.name): otherwise no client could connect")
        }
        let low = groupMinSessionTimeoutMilliseconds
        let high = groupMaxSessionTimeoutMilliseconds
        guard let least = low.parse(configs[low.name]), let most = high.parse(configs[high.name]), least > most else { return nil }
        return ConfigProblem(low.name, String(least), allowed: "at most \(high.name) (\(most))")
    }

    /// The definition of `listener.name.NAME.KEY`. A listener's own settings are all static.
    static func definition(ofListenerKey name: String) -> ConfigDefinition? {
        guard let key = ListenerKey(name), let general = definition(key.setting) else { return nil }
        return ConfigDefinition(name, general.kind, nil, .any, general.effect, .atStart, general.documentation)
    }

    /// Validates a value, and returns its canonical form.
    package static func normalized(_ name: String, _ value: String) throws(ConfigProblem) -> String {
        guard let definition = byName[name] else { throw ConfigProblem(unknown: name, of: "node") }
        return try definition.normalized(value)
    }
}
