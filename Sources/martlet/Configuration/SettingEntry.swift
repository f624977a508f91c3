import ClusterMetadata
import Environment

/// A setting of `martlet serve` as people are told of it.
struct SettingEntry: Encodable {
    enum Change: String, Encodable {
        case atStart = "at the start"
        /// By AlterConfigs, for one node or all.
        case live = "while nodes run"
        /// By AlterConfigs, for one node; not in the file.
        case ofNode = "while the node runs, and only so"
        /// By AlterConfigs, for all nodes; not in the file.
        case ofCluster = "while nodes run, for all of them"
    }

    var name: String
    /// Kafka's names for the same.
    var alsoCalled: [String] = []
    var type: String
    /// As it would be written, or in words. Nil: none.
    var standard: String?
    /// With its unit, in words. Nil: any text.
    var allowed: String?
    var changes: Change
    /// Sentences.
    var meaning: String
    /// The variable that sets it.
    var environment: String
    /// The flag that sets it, without its value.
    var flag: String
}

extension SettingEntry {
    init(_ key: OwnKey) {
        let about = key.about
        self.init(
            name: key.rawValue, alsoCalled: key.kafkaNames, type: [.cores, .featureLevelMax].contains(key) ? "int" : "string",
            standard: about.standard,
            allowed: about.allowed, changes: .atStart, meaning: about.documentation, environment: key.environmentName, flag: key.flagName)
    }

    init(limit name: String, _ place: LimitKeys.Place, meaning: String) {
        self.init(
            name: name, type: "int", standard: LimitKeys.standardsInWords[name] ?? place.text(in: Limits()), allowed: place.allowed,
            changes: .atStart,
            meaning: meaning,
            environment: EnvironmentSettings.variable(for: name), flag: "--set \(name)=")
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
