package import Environment

/// Finds the nodes whose loss could not be healed, because their replicas do not fit on the other disks. Pure.
package struct HealingRoom: Sendable {
    /// Three replicas keep a majority without a node, and a fourth node can replace it.
    private static let nodesMin = 4

    private let nodes: [PlacementNode]

    package init(_ nodes: [PlacementNode]) { self.nodes = nodes }

    /// False if every disk could take all replicas of any node. It needs no sizes of partitions.
    package var mayBeShort: Bool {
        let disks = nodes.filter { $0.fate == .stays }.compactMap(\.disk)
        guard disks.count >= Self.nodesMin, let largest = disks.map(\.storedBytes).max() else { return false }
        return disks.contains {
            $0.isFilling || Double($0.storedBytes) + Double(largest) > $0.usableBytes * Assignment.Need.optional.rawValue
        }
    }

    /// Plans the healing of each node in turn.
    package func irreplaceableNodes(_ topics: [[PlacedPartition]]) -> [NodeID] {
        nodes.indices.filter { index in
            guard nodes[index].fate == .stays else { return false }
            var assumed = nodes
            assumed[index].fate = .dead
            assumed[index].isUp = false
            return ReplicaPlanner(assumed).plan(topics, scope: .departures).obstacles.contains {
                // The cause names only the best node. If that one is cordoned, the others are full or cordoned too.
                switch $0.cause {
                case .noSpace, .cordoned: $0.node == nodes[index].id
                default: false
                }
            }
        }.map { nodes[$0].id }
    }
}
