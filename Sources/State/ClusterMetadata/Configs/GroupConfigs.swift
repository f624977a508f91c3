package import Environment

/// The per-group settings (KIP-848 and its successors). Broker settings supply their defaults and bounds.
package enum GroupConfigs {
    struct Entry: Sendable {
        var config: ConfigDefinition
        /// The names of the broker settings that hold the default, the minimum and the maximum. Without a setting, the minimum is 0.
        var broker: (value: String, low: String?, high: String?)?
    }

    /// All definitions as one node sees them, sorted by name.
    package static func all(in image: MetadataImage, node: NodeID, staticConfigs: [String: String]) -> [ConfigDefinition] {
        entries.map { resolved($0, image, node, staticConfigs) }
    }

    package static func definition(
        _ name: String, in image: MetadataImage, node: NodeID, staticConfigs: [String: String]
    ) -> ConfigDefinition? {
        entries.first { $0.config.name == name }.map { resolved($0, image, node, staticConfigs) }
    }

    /// The broker setting that supplies a group setting's default; nil if there is none.
    static func brokerName(of name: String) -> String? { entries.first { $0.config.name == name }?.broker?.value }

    /// Names the broker setting whose bound a value crosses, as Kafka does. Returns nil if it crosses none.
    static func crossedBound(of definition: ConfigDefinition, by value: String) -> String? {
        let name = definition.name
        guard case .within(let low, let high) = definition.rule, let number = Int64(value),
            let broker = entries.first(where: { $0.config.name == name })?.broker
        else { return nil }
        if number < low { return broker.low.map { "\(name) must be greater than or equal to \($0)" } }
        return number > high ? broker.high.map { "\(name) must be less than or equal to \($0)" } : nil
    }

    /// Checks the constraints between a group's settings. Returns nil if they hold.
    ///
    /// A heartbeat interval and a session timeout are compared only if one of them changes. Release 0.6.0 stored intervals above the
    /// default session timeout, and those must not block other changes.
    static func problem(together configs: [String: String], after old: [String: String], _ broker: BrokerSettings) -> ConfigProblem? {
        for kind in ["consumer", "share", "streams"] {
            let name = "\(kind).session.timeout.ms"
            let interval = "\(kind).heartbeat.interval.ms"
            guard configs[name] != old[name] || configs[interval] != old[interval] else { continue }
            let timeout: String? = configs[name] ?? broker.text("group.\(name)")
            guard let session = timeout.flatMap({ Int64($0) }), let heartbeat = configs[interval].flatMap({ Int64($0) }),
                heartbeat >= session
            else { continue }
            return ConfigProblem("\(name) must be greater than \(interval)")
        }
        return ShareDeliveryConfigs.problem(in: configs)
    }

    private static func resolved(
        _ entry: Entry, _ image: MetadataImage, _ node: NodeID, _ staticConfigs: [String: String]
    ) -> ConfigDefinition {
        guard let broker = entry.broker else { return entry.config }
        let settings = BrokerSettings(of: node, in: image, staticConfigs: staticConfigs)
        func number(_ name: String) -> Int64? { settings.text(name).flatMap { Int64($0) } }
        var config = entry.config
        if let value = number(broker.value) { config.defaultValue = String(value) }
        let low = broker.low.flatMap(number) ?? 0
        if let high = broker.high.flatMap(number), low <= high { config.rule = .within(low, high) }
        return config
    }

    private static let entries = (declared + StreamsConfigs.groupEntries).sorted { $0.config.name < $1.config.name }

    /// Declares a group setting that no broker setting bounds.
    /// - Parameter isListed: whether DescribeConfigs lists it although it is not set.
    static func key<Value>(
        _ name: String, _ type: ConfigType<Value>, _ value: String, _ rule: ConfigRule, isListed: Bool = false, _ documentation: String
    ) -> BrokerKey<Value> {
        BrokerConfigs.key(name, type, value, rule, .dynamic, isListedOnlyWhenSet: !isListed, documentation)
    }
}
