package import Environment

/// What the nodes' own settings mean for the whole cluster. Any node may receive a request or become the controller, so a rule that
/// protects data must not depend on the settings of that one node.
///
/// The nodes register these settings in ``NodeSecurity/settings``. A node registers a key only with its one protective value, so the
/// health verdict finds no difference while a rolling restart changes it. Nodes of release 0.4.0 register none.
package struct ClusterWideSettings {
    private static let registryKey = "node.serves.registry"
    private static let archiveKey = "node.has.archive"

    private let image: MetadataImage

    package init(_ image: MetadataImage) { self.image = image }

    /// What a node has to register.
    package static func registration(servesRegistry: Bool, hasArchive: Bool, staticConfigs: [String: String]) -> [String: String] {
        var registered: [String: String] = [:]
        if servesRegistry { registered[registryKey] = "true" }
        if hasArchive { registered[archiveKey] = "true" }
        if !BrokerConfigs.deleteTopicEnable.value(in: staticConfigs) { registered[BrokerConfigs.deleteTopicEnable.name] = "false" }
        if BrokerConfigs.offsetsTopicEnable.value(in: staticConfigs) { registered[BrokerConfigs.offsetsTopicEnable.name] = "true" }
        return registered
    }

    /// Whether any node serves the schema registry.
    package var servesRegistry: Bool { isRegistered(Self.registryKey) }

    /// Whether any node has tiered storage.
    package var hasArchive: Bool { isRegistered(Self.archiveKey) }

    /// Whether any node has tiered storage, including one that may not have registered yet.
    package func hasArchive(including node: any NodeEnvironment) -> Bool { node.archive != nil || hasArchive }

    /// Whether `delete.topic.enable` is true on every node.
    package var allowsTopicDeletion: Bool { image.nodes.keys.allSatisfy { settings(of: $0)[BrokerConfigs.deleteTopicEnable] } }

    /// The cluster-wide value of `offsets.topic.enable`, so that one command always decides. Without one, whether any node has it true.
    package var enablesOffsetsTopic: Bool {
        let key = BrokerConfigs.offsetsTopicEnable
        return key.parse(image.brokerConfigs[MetadataImage.clusterDefaults]?[key.name])
            ?? image.nodes.keys.contains { settings(of: $0)[key] }
    }

    private func settings(of node: NodeID) -> BrokerSettings {
        BrokerSettings(of: node, in: image, staticConfigs: image.security.nodes[node]?.settings ?? [:])
    }

    private func isRegistered(_ key: String) -> Bool { image.security.nodes.values.contains { $0.settings[key] != nil } }
}
