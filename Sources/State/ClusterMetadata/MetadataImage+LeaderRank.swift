package import Environment
package import Replication

extension MetadataImage {
    /// The rank that follows from the node's settings alone.
    package func leaderRank(of node: NodeID) -> LeaderRank {
        let settings = security.nodes[node]
        if let settings, shortfall(of: settings) != nil { return .servesNoClient }
        if let settings, !security.listeners.allSatisfy({ settings.offers($0.key, $0.value) }) { return .lacksListener }
        return state(of: node) == .active ? .suited : .inactive
    }

    /// The replicas that should lead, in their order: the suited ones, or else the active ones that only lack a listener.
    package func leaderCandidates(among replicas: [NodeID]) -> [NodeID] {
        let suited = replicas.filter { leaderRank(of: $0) == .suited }
        return suited.isEmpty ? replicas.filter { leaderRank(of: $0) == .lacksListener && state(of: $0) == .active } : suited
    }

    /// Whether the clients of all the cluster's listeners can use the node.
    package func servesAllClients(_ node: NodeID) -> Bool { shortfall(ofNode: node) == nil && missingListeners(of: node).isEmpty }
}
