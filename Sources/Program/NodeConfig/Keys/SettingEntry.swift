import ClusterMetadata
import Environment

/// One entry in the reference of the settings of `martlet serve`.
package struct SettingEntry: Encodable {
    package enum Change: String, Encodable {
        case atStart = "at the start"
        /// Can be changed with AlterConfigs, for one node or for all.
        case live = "while nodes run"
        /// Can be set only with AlterConfigs, for one node.
        case ofNode = "while the node runs, and only so"
        /// Can be set only with AlterConfigs, for all nodes.
        case ofCluster = "while nodes run, for all of them"
        /// A topic setting, not a node setting.
        case ofTopic = "for each topic, at any time"
    }

    package var name: String
    /// Kafka's aliases for this setting.
    package var alsoCalled: [String] = []
    var type: String
    /// The default, as a literal value or a description. Nil if there is none.
    package var standard: String?
    /// A description of the valid values, with their unit. Nil if any text is valid.
    package var allowed: String?
    package var changes: Change
    /// The description, in full sentences.
    package var meaning: String
    /// The variable that sets it. Empty for a topic setting.
    package var environment: String
    /// The flag that sets it, without its value.
    package var flag: String
    /// Whether the setting is only for tuning, so that most operators need not know it.
    package var isTuning = false
}

extension SettingEntry {
    init(_ key: OwnKey) {
        self.init(
            name: key.rawValue, alsoCalled: key.kafkaNames, type: key.value.type, standard: key.standard, allowed: key.allowed,
            changes: key.traits.contains(.live) ? .live : .atStart, meaning: key.documentation, environment: key.environmentName,
            flag: key.flagName)
    }

    init(limit name: String, _ limit: LimitKey) {
        self.init(
            name: name, type: "int", standard: LimitKeys.standardsInWords[name] ?? limit.place.text(in: Limits()),
            allowed: limit.place.allowed, changes: .atStart, meaning: limit.meaning, environment: EnvironmentSettings.variable(for: name),
            flag: "--set \(name)=", isTuning: limit.isTuning)
    }

    init(topic definition: TopicConfigs.Definition) {
        self.init(definition.config)
        changes = .ofTopic
        environment = ""
        flag = "--config \(name)="
        if definition.config.effect == .stored { meaning += " Accepted, but has no effect." }
        if let node = definition.brokerName { meaning += " The node setting \(node) sets the default." }
    }

    init(_ config: ConfigDefinition) {
        let change: Change =
            switch config.update {
            case .atStart: .atStart
            case .dynamic: .live
            case .ofNode: .ofNode
            case .ofCluster: .ofCluster
            }
        self.init(
            name: config.name, type: "\(config.kind)", standard: config.defaultValue.flatMap { $0.isEmpty ? nil : $0 },
            allowed: config.allowed,
            changes: change, meaning: config.documentation, environment: EnvironmentSettings.variable(for: config.name),
            flag: config.name == BrokerConfigs.nodeID.name ? "--node-id" : "--set \(config.name)=")
    }
}
