package import Environment

/// How well a node is suited to lead. The best comes first.
package enum LeaderRank: Comparable, Sendable {
    case suited
    /// Clients of one of the cluster's listeners cannot reach it. It leads only where no suited node can.
    case lacksListener
    /// It is drained or leaving.
    case inactive
    /// Its security settings are weaker than the cluster's.
    case servesNoClient
}

extension MetadataImage {
    package func leaderRank(of node: NodeID) -> LeaderRank {
        let settings = security.nodes[node]
        if let settings, shortfall(of: settings) != nil { return .servesNoClient }
        guard state(of: node) == .active else { return .inactive }
        guard let settings else { return .suited }
        return security.listeners.allSatisfy { settings.offers($0.key, $0.value) } ? .suited : .lacksListener
    }

    /// The replicas that should lead, in their order: the suited ones, or else those that only lack a listener.
    package func leaderCandidates(among replicas: [NodeID]) -> [NodeID] {
        let suited = replicas.filter { leaderRank(of: $0) == .suited }
        return suited.isEmpty ? replicas.filter { leaderRank(of: $0) == .lacksListener } : suited
    }

    /// The first of the best replicas that rank above `node`; nil if there is none.
    package func betterLeader(than node: NodeID, among replicas: [NodeID]) -> NodeID? {
        let own = leaderRank(of: node)
        return replicas.filter { leaderRank(of: $0) < own }.min { leaderRank(of: $0) < leaderRank(of: $1) }
    }

    /// Whether the clients of all the cluster's listeners can use the node.
    package func servesAllClients(_ node: NodeID) -> Bool { shortfall(ofNode: node) == nil && missingListeners(of: node).isEmpty }
}
