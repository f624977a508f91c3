package import Environment

/// The broker settings that are in force on one node. The node's own dynamic value comes first, then the cluster's dynamic default, then
/// the value that the node was started with, then the key's default.
package struct BrokerSettings: Sendable {
    private var ofNode: [String: String] = [:]
    private var ofCluster: [String: String] = [:]
    private let staticConfigs: [String: String]

    /// The settings that a node was started with. They are enough for keys that cannot change while it runs.
    package init(staticConfigs: [String: String]) { self.staticConfigs = staticConfigs }

    package init(of node: NodeID, in image: MetadataImage, staticConfigs: [String: String]) {
        self.init(staticConfigs: staticConfigs)
        ofNode = image.brokerConfigs[node] ?? [:]
        ofCluster = image.brokerConfigs[MetadataImage.clusterDefaults] ?? [:]
    }

    package subscript<Value>(key: BrokerKey<Value>) -> Value { key.value(of: explicitText(key.name)) }

    /// The value if an operator has set it, and nil in place of the default.
    package func explicit<Value>(_ key: BrokerKey<Value>) -> Value? { key.parse(explicitText(key.name)) }

    // Lookups by name serve DescribeConfigs and AlterConfigs, where a client supplies the name.

    func explicitText(_ name: String) -> String? { ofNode[name] ?? ofCluster[name] ?? staticConfigs[name] }

    /// nil: the setting is not set and has no default.
    func text(_ name: String) -> String? { explicitText(name) ?? BrokerConfigs.definition(name)?.defaultValue }

    /// The value for a topic that does not set its own: that of the corresponding broker setting, converted from whichever unit it was set
    /// in, or else the default.
    func topicDefault(_ topic: TopicConfigs.Definition) -> String? {
        guard let name = topic.brokerName else { return topic.config.defaultValue }
        if let value = explicitText(name) { return value }
        for (name, unit) in topic.coarser {
            guard let text = explicitText(name), let count = Int64(text) else { continue }
            // Any negative time means no limit.
            return count < 0 ? "-1" : String(count.multipliedReportingOverflow(by: unit).partialValue)
        }
        return topic.config.defaultValue
    }

    package func topicDefault(named name: String) -> String? { TopicConfigs.definition(name).flatMap(topicDefault) }
}

extension MetadataImage {
    /// A topic's settings as one node sees them.
    package func settings(of topic: TopicRecord, node: NodeID, staticConfigs: [String: String]) -> TopicSettings {
        let broker = BrokerSettings(of: node, in: self, staticConfigs: staticConfigs)
        return TopicSettings { topic.configs[$0] ?? broker.topicDefault(named: $0) }
    }

    /// The defaults for a new topic.
    /// - Parameter hasArchive: whether the deciding node has tiered storage.
    package func topicDefaults(node: NodeID, staticConfigs: [String: String], hasArchive: Bool = false) -> TopicDefaults {
        let broker = BrokerSettings(of: node, in: self, staticConfigs: staticConfigs)
        // By default, acknowledged records survive the loss of a node if the cluster is large enough.
        let replicationFactor = broker[BrokerConfigs.defaultReplicationFactor] ?? max(1, min(TopicGrowth.factor, nodesForReplicas.count))
        var defaults = TopicDefaults(partitions: broker[BrokerConfigs.numPartitions], replicationFactor: Int16(clamping: replicationFactor))
        defaults.hasArchive = hasArchive
        defaults.isLimitedByNodes = broker[BrokerConfigs.defaultReplicationFactor] == nil && replicationFactor < TopicGrowth.factor
        for name in TopicConfigs.ofArchive { defaults.configs[name] = broker.topicDefault(named: name) }
        return defaults
    }
}

extension TopicDefaults {
    /// For a topic that a node with this environment creates.
    package init(in image: MetadataImage, node: NodeID, staticConfigs: [String: String], on environment: any NodeEnvironment) {
        let hasArchive = ClusterWideSettings(image).hasArchive(including: environment)
        self = image.topicDefaults(node: node, staticConfigs: staticConfigs, hasArchive: hasArchive)
    }
}
