package import Environment
package import Replication

extension MetadataImage {
    /// The rank that follows from the node's settings alone.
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

    /// Whether the clients of all the cluster's listeners can use the node.
    package func servesAllClients(_ node: NodeID) -> Bool { shortfall(ofNode: node) == nil && missingListeners(of: node).isEmpty }
}
