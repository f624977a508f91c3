/// A setting's name, type, default and allowed values. ``TopicConfigs`` and ``BrokerConfigs`` are the tables of definitions, and both use
/// the names of Kafka 4.2.
package struct ConfigDefinition: Sendable {
    /// What Martlet does with a setting.
    package enum Effect: Sendable {
        /// The setting has an effect.
        case honoured
        /// The setting is stored and reported, because Kafka's tools set it, but has no effect.
        case stored
    }

    /// When and how a broker setting can be changed.
    package enum Update: Sendable {
        /// By AlterConfigs, for one node or as the cluster's default. The configuration file may also set it.
        case dynamic
        /// Only by AlterConfigs, and only for one node.
        case ofNode
        /// Only by AlterConfigs, and only for the whole cluster.
        case ofCluster
        /// Only in the configuration file or on the command line. A change needs a restart.
        case atStart
    }

    package var name: String
    package var kind: ConfigKind
    /// nil: the setting has no default.
    package var defaultValue: String?
    package var rule: ConfigRule
    package var effect: Effect
    package var update: Update
    /// The description in DescribeConfigs and in the documentation.
    package var documentation: String
    /// Whether DescribeConfigs omits the setting unless it is set. Kafka does that for some settings, and its tools expect the same list.
    package var isListedOnlyWhenSet = false

    package init(
        _ name: String, _ kind: ConfigKind, _ defaultValue: String?, _ rule: ConfigRule = .any, _ effect: Effect = .stored,
        _ update: Update = .dynamic, _ documentation: String
    ) {
        self.name = name
        self.kind = kind
        self.defaultValue = defaultValue
        self.rule = rule
        self.effect = effect
        self.update = update
        self.documentation = documentation
    }

    /// Whether the value is a secret, which is never reported.
    package var isSensitive: Bool { kind == .password }

    /// The unit of a number; nil for a plain count, and for other types.
    package var unit: ConfigUnit? { kind.isNumber ? ConfigUnit(settingNamed: name) : nil }

    /// A description of the allowed values; nil if any text is allowed.
    package var allowed: String? {
        guard kind.isNumber else { return rule.allowed ?? kind.allowed }
        guard let values = rule.allowed else { return unit.map { "a number of \($0)" } ?? "a number" }
        return "\(unit?.description ?? "a number"), \(values)"
    }

    /// Validates a value, and returns the canonical form that is stored and that keys parse.
    package func normalized(_ value: String) throws(ConfigProblem) -> String {
        let text = ConfigKind.trimmed(value)
        switch kind {
        case .boolean:
            guard ["true", "false"].contains(text.lowercased()) else { throw problem(value) }
            return text.lowercased()
        case .short, .int, .long:
            guard let number = Int64(text) else { throw problem(value) }
            guard kind.range.contains(number) else {
                throw problem(value, number > 0 ? "at most \(kind.range.upperBound)" : "at least \(kind.range.lowerBound)")
            }
            guard rule.accepts(integer: number) else { throw problem(value) }
            return String(number)
        case .double:
            guard let number = Double(text), number.isFinite, rule != .fraction || (0...1).contains(number) else { throw problem(value) }
            return text
        case .list:
            let list = ConfigKind.list(text)
            guard rule.accepts(list: list) else { throw problem(list.first { !rule.accepts(list: [$0]) } ?? value) }
            return list.joined(separator: ",")
        case .string, .class:
            guard rule.accepts(text: text) else { throw problem(value) }
            return text
        case .password: return value
        }
    }

    private func problem(_ value: String, _ allowed: String? = nil) -> ConfigProblem {
        let allowed = allowed ?? self.allowed ?? "a string"
        return ConfigProblem(name, isSensitive ? "[hidden]" : value, allowed: allowed, reason: rule.violation(by: value))
    }
}

/// Why a setting is invalid. The message names the setting, its value and the allowed values.
package struct ConfigProblem: Error, Hashable, Sendable, CustomStringConvertible {
    package var message: String
    /// The message for a client. It uses Kafka's wording, because scripts match it.
    package var answer: String

    /// - Parameter reason: Kafka's sentence for the client, if it has one for this problem.
    package init(_ name: String, _ value: String, allowed: String, reason: String? = nil) {
        message = "\(name)=\(value) is not valid: expected \(allowed)"
        answer = "Invalid value \(value) for configuration \(name): " + (reason ?? "expected \(allowed)")
    }

    /// A problem that is not about a single value.
    init(_ text: String) {
        message = text
        answer = text
    }

    /// An unknown setting.
    /// - Parameter kind: the type of resource, such as "topic".
    package init(unknown name: String, of kind: String) {
        message = "\(name) is not a \(kind) setting"
        answer = "Unknown \(kind) config name: \(name)"
    }

    package var description: String { message }
}
