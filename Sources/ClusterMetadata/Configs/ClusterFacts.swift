import Environment

extension MetadataImage {
    /// What a node tells of its cluster among its settings: nobody sets it, and Kafka's protocol has no other place for it.
    public var facts: [ConfigValue] {
        let voters = nodesInOrder.compactMap { node in
            node.endpoint(listener: Endpoint.peers).map { "\(node.id)@\($0.host.contains(":") ? "[\($0.host)]" : $0.host):\($0.port)" }
        }
        let levels = nodesInOrder.map { "\($0.id)@\($0.features.lowerBound)-\($0.features.upperBound)" }
        return [
            Self.fact(
                "cluster.feature.level", .int, "\(featureLevel)",
                "The cluster's feature level. It is raised when every node supports the next level."),
            Self.fact(
                "cluster.feature.levels", .list, levels.joined(separator: ","), "The feature levels that each node's release supports."),
            Self.fact(
                "controller.quorum.voters", .list, voters.joined(separator: ","),
                "The addresses at which the nodes reach each other. Give them to a new node as its peers."),
        ]
    }

    private static func fact(_ name: String, _ kind: ConfigKind, _ value: String, _ documentation: String) -> ConfigValue {
        ConfigValue(
            definition: ConfigDefinition(name, kind, nil, .any, .honoured, .atStart, documentation), value: value, source: .static,
            synonyms: [ConfigValue.Synonym(name: name, value: value, source: .static)])
    }
}
