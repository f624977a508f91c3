/// One setting: what it is called, what it may be, what it is when nobody says. The table of topics' settings is ``TopicConfigs``, that of nodes'
/// ``BrokerConfigs``; both carry Kafka 4.2's names.
public struct ConfigDefinition: Sendable {
    /// What Martlet does with a setting.
    public enum Effect: Sendable {
        /// Acted on.
        case honoured
        /// Kept and told, since Kafka's tools set it; it has no meaning here.
        case stored
    }

    /// When a node's setting may change.
    public enum Update: Sendable {
        /// While the node runs, by AlterConfigs: for one node, or for all that have none of their own.
        case dynamic
        /// While the node runs, and for one node alone; it has no place in the file.
        case ofNode
        /// While the nodes run, and only for all of them together; it has no place in the file.
        case ofCluster
        /// Only in the file or on the command line, at the next start.
        case atStart
    }

    public var name: String
    public var kind: ConfigKind
    /// nil: not set unless somebody sets it.
    public var defaultValue: String?
    public var rule: ConfigRule
    public var effect: Effect
    public var update: Update
    /// Sentences for people.
    public var documentation: String
    /// Told of a topic or node only where it is set: so Kafka treats some of its settings, and its tools expect the others to be all there are.
    public var isToldOnlyWhenSet = false

    public init(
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

    /// Never told to anybody.
    public var isSensitive: Bool { kind == .password }

    /// What a number counts; nil if things, or if this is no number.
    public var unit: ConfigUnit? { kind.isNumber ? ConfigUnit(settingNamed: name) : nil }

    /// What is allowed, in words; nil if any text is.
    public var allowed: String? {
        guard kind.isNumber else { return rule.allowed ?? kind.allowed }
        guard let values = rule.allowed else { return unit.map { "a number of \($0)" } ?? "a number" }
        return "\(unit?.description ?? "a number"), \(values)"
    }

    /// The value in its plain form, which all readers of settings understand.
    public func normalized(_ value: String) throws(ConfigProblem) -> String {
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
        return ConfigProblem(name, isSensitive ? "[hidden]" : value, allowed: allowed)
    }
}

/// A setting that cannot be, and why, in words that name key, value and what is allowed.
public struct ConfigProblem: Error, Hashable, Sendable, CustomStringConvertible {
    public var message: String
    /// For a client that set it: with the words of Kafka's brokers, which scripts look for.
    public var answer: String

    public init(_ name: String, _ value: String, allowed: String) {
        message = "\(name)=\(value) is not valid: expected \(allowed)"
        answer = "Invalid value \(value) for configuration \(name): expected \(allowed)"
    }

    /// What cannot be said of a single value.
    init(_ text: String) { (message, answer) = (text, text) }

    /// There is no such setting.
    /// - Parameter kind: of what it would be one.
    public init(unknown name: String, of kind: String) {
        message = "\(name) is not a \(kind) setting"
        answer = "Unknown \(kind) config name: \(name)"
    }

    public var description: String { message }
}
