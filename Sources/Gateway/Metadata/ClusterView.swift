import ClusterMetadata
import Environment

/// A node as clients are told of it.
struct ListedNode {
    var record: NodeRecord
    /// Where the client that asks can reach it.
    var endpoint: Endpoint
    /// It has not been heard from for long, or serves no client.
    var isAbsent: Bool
}

extension GatewayCore {
    /// The nodes that no response may name to clients: those not heard from for long, and those that serve no client.
    var unlistedNodes: Set<NodeID> { metadata.nodesServingNoClient.union(shared.nodes.absent) }

    /// Who leads the metadata, as clients are told; -1: nobody that is in their list.
    var listedController: Int32 {
        guard let node = shared.leaders.leader(of: .metadata)?.node, !unlistedNodes.contains(node) else { return -1 }
        return node.rawValue
    }

    /// The nodes that a client can reach by the listener through which it came, in order.
    /// - Parameter withAbsent: also those that would not answer: for people who look after the cluster.
    func nodes(listedFor request: Request, withAbsent: Bool = false) -> [ListedNode] {
        let absent = unlistedNodes
        let listener = request.context.listener.rawValue
        return metadata.nodesInOrder.compactMap { node in
            let isAbsent = absent.contains(node.id)
            guard withAbsent || !isAbsent, let endpoint = node.endpoint(listener: listener) else { return nil }
            return ListedNode(record: node, endpoint: endpoint, isAbsent: isAbsent)
        }
    }
}
