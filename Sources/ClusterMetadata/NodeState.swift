public import Environment

/// What an operator wants of a node: its setting `node.state`.
public enum NodeState: String, CaseIterable, Sendable {
    case active
    /// Leads nothing, as far as others can; keeps its replicas.
    case drained
    /// Its replicas move to other nodes, and it gets no new ones.
    case leaving

    public static let setting = BrokerConfigs.nodeState.name
}

extension MetadataImage {
    public func state(of node: NodeID) -> NodeState { BrokerConfigs.nodeState.value(in: brokerConfigs[node] ?? [:]) }

    /// Nodes that may get new replicas, in order.
    public var nodesForReplicas: [NodeRecord] { nodesInOrder.filter { state(of: $0.id) != .leaving } }

    /// Who shall lead a coordinator shard when all is well: each node its share.
    public func preferredLeader(of shard: RaftGroupID) -> NodeID? {
        let replicas = leaderCandidates(among: shards?.replicas ?? [])
        return replicas.isEmpty ? nil : replicas[Int(shard.rawValue % UInt64(replicas.count))]
    }

    /// Who shall lead of these, the first being preferred: nil if none may.
    public func leader(among replicas: [NodeID]) -> NodeID? {
        replicas.first { leaderRank(of: $0) == .suited } ?? leaderCandidates(among: replicas).first
    }
}
