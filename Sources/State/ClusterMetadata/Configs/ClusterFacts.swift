import Environment
import KafkaProtocol

extension MetadataImage {
    /// Read-only facts about the cluster. DescribeConfigs reports them as broker settings, because Kafka's protocol has no other place for
    /// them.
    package var facts: [ConfigValue] {
        let voters = nodesInOrder.compactMap { node in
            node.endpoint(listener: Endpoint.peers).map { "\(node.id)@\($0.host.contains(":") ? "[\($0.host)]" : $0.host):\($0.port)" }
        }
        let levels = nodesInOrder.map { "\($0.id)@\($0.features.lowerBound)-\($0.features.upperBound)" }
        return [
            Self.fact(
                "cluster.feature.level", .int, "\(featureLevel)",
                "The cluster's feature level. It is raised a day after every node supports the next level."),
            Self.fact(
                "cluster.feature.levels", .list, levels.joined(separator: ","), "The feature levels that each node's release supports."),
            Self.fact(
                "controller.quorum.voters", .list, voters.joined(separator: ","),
                "The addresses at which the nodes reach each other. Give them to a new node as its peers."),
        ] + rollbackFacts + exemptionFacts
    }

    private var rollbackFacts: [ConfigValue] {
        guard nextFeatureLevel != nil, let deadline = rollbackDeadline else { return [] }
        let meaning = "When the feature level rises, which ends the possibility of a rollback. In milliseconds since 1970."
        return [Self.fact("cluster.feature.level.rises.ms", .long, "\(deadline.milliseconds)", meaning)]
    }

    /// What the cluster allows without an ACL, which may be less than a node's own settings say.
    private var exemptionFacts: [ConfigValue] {
        guard let exemptions = security.exemptions else { return [] }
        let users = exemptions.superUsers.sorted().map(\.text).joined(separator: ";")
        return [
            Self.fact("cluster.super.users", .string, users, "The super users that the cluster has adopted."),
            Self.fact(
                "cluster.allow.everyone.if.no.acl.found", .boolean, "\(exemptions.allowsEveryone)",
                "Whether the cluster has adopted allow.everyone.if.no.acl.found."),
        ]
    }

    /// The settings that a node was started with and that have no definition here: Martlet's own, and per-listener ones. An empty value
    /// stands for a secret.
    package static func undefinedSettings(in staticConfigs: [String: String]) -> [ConfigValue] {
        staticConfigs.filter { BrokerConfigs.definition($0.key) == nil }.sorted { $0.key < $1.key }.map { name, value in
            fact(name, value.isEmpty ? .password : .string, value, "A setting that this node was started with.")
        }
    }

    private static func fact(_ name: String, _ kind: ConfigKind, _ value: String, _ documentation: String) -> ConfigValue {
        ConfigValue(
            definition: ConfigDefinition(name, kind, nil, .any, .honoured, .atStart, documentation), value: value, source: .static,
            synonyms: [ConfigValue.Synonym(name: name, value: value, source: .static)])
    }
}
