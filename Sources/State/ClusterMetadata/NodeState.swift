package import Environment
import Replication

/// The state that an operator assigns to a node with the setting `node.state`.
package enum NodeState: String, CaseIterable, Sendable {
    case active
    /// The node keeps its replicas, but leads only where no other node can.
    case drained
    /// Its replicas move to other nodes, and it gets no new ones.
    case leaving

    package static let setting = BrokerConfigs.nodeState.name
}

extension MetadataImage {
    package func state(of node: NodeID) -> NodeState { BrokerConfigs.nodeState.value(in: brokerConfigs[node] ?? [:]) }

    /// The nodes that may get new replicas, sorted by id.
    package var nodesForReplicas: [NodeRecord] { nodesInOrder.filter { state(of: $0.id) != .leaving } }

    /// The preferred leader of a coordinator shard. The shards are spread evenly over the candidates.
    package func preferredLeader(of shard: RaftGroupID) -> NodeID? {
        let replicas = leaderCandidates(among: shards?.replicas ?? [])
        return replicas.isEmpty ? nil : replicas[Int(shard.rawValue % UInt64(replicas.count))]
    }

    /// The first of these replicas that is suited to lead, or else the first that only lacks a listener; nil if there is neither.
    package func leader(among replicas: [NodeID]) -> NodeID? {
        replicas.first { leaderRank(of: $0) == .suited } ?? leaderCandidates(among: replicas).first
    }
}
