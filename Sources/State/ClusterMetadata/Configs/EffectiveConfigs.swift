package import Environment

/// Describes settings to clients, with the values that follow from the cluster's size, its age and Raft's majorities. Tools read these to
/// create topics, and to decide whether another node may stop.
///
/// A value that was set on the described resource through the admin API is reported as set. Otherwise tools that reconcile settings would
/// set it again for ever.
package struct EffectiveConfigs {
    private static let minInSync = TopicConfigs.minInSyncReplicas.name

    private let image: MetadataImage
    private let node: NodeID
    private let staticConfigs: [String: String]

    package init(_ image: MetadataImage, node: NodeID, staticConfigs: [String: String]) {
        self.image = image
        self.node = node
        self.staticConfigs = staticConfigs
    }

    /// A topic's settings, sorted by name. They depend only on its own settings, its age and the replica count of its first partition.
    package func describe(_ topic: TopicRecord) -> [ConfigValue] {
        let needed = inSyncRule(of: topic).needed(ofReplicas: topic.partitions.first?.replicas.count ?? 1)
        return image.describe(topicConfigs: topic.configs, node: node, staticConfigs: staticConfigs).map {
            $0.definition.name == Self.minInSync && $0.source != .topic ? Self.replacing($0, with: String(needed)) : $0
        }
    }

    /// The node's settings, sorted by name.
    package func describeNode() -> [ConfigValue] {
        let factor = Int(image.topicDefaults(node: node, staticConfigs: staticConfigs).replicationFactor)
        let ofGroups = image.shards?.replicas.count ?? factor
        let ofTransactions = image.transactionShards?.replicas.count ?? ofGroups
        let numbers = [
            BrokerConfigs.defaultReplicationFactor.name: factor, Self.minInSync: inSyncRule(of: nil).needed(ofReplicas: factor),
            "offsets.topic.replication.factor": ofGroups, "transaction.state.log.replication.factor": ofTransactions,
            "transaction.state.log.min.isr": Self.majority(of: ofTransactions),
            BrokerConfigs.brokerID.name: Int(node.rawValue),
        ]
        var effective = numbers.mapValues { String($0) }
        let settings = BrokerSettings(of: node, in: image, staticConfigs: staticConfigs)
        effective[BrokerConfigs.autoBalanceMode.name] = BalanceMode(settings, in: image).rawValue
        effective[BrokerConfigs.logDir.name] = staticConfigs[BrokerConfigs.logDirs.name]
        effective[BrokerConfigs.advertisedListeners.name] = staticConfigs[BrokerConfigs.advertisedListeners.name] ?? advertisedListeners
        return image.describe(brokerConfigsOf: node, staticConfigs: staticConfigs).map { config in
            guard let value = effective[config.definition.name], config.source != .node, config.source != .clusterDefault else {
                return config
            }
            return Self.replacing(config, with: value)
        }
    }

    private func inSyncRule(of topic: TopicRecord?) -> InSyncRule {
        InSyncRule(of: topic, in: image, BrokerSettings(of: node, in: image, staticConfigs: staticConfigs))
    }

    /// The client addresses with which the node has registered.
    private var advertisedListeners: String? {
        let endpoints = (image.nodes[node]?.endpoints ?? []).filter { $0.listener != Endpoint.peers }
        let addresses = endpoints.map { "\($0.listener)://\($0.host.contains(":") ? "[\($0.host)]" : $0.host):\($0.port)" }
        return addresses.isEmpty ? nil : addresses.joined(separator: ",")
    }

    private static func majority(of replicas: Int) -> Int { replicas / 2 + 1 }

    private static func replacing(_ config: ConfigValue, with value: String) -> ConfigValue {
        guard config.value != value else { return config }
        let synonym = ConfigValue.Synonym(name: config.definition.name, value: value, source: .default)
        return ConfigValue(definition: config.definition, value: value, source: .default, synonyms: [synonym])
    }
}
