import Environment
import Placement

/// Places the new partitions of one request, and checks its manual assignments.
struct ReplicaPlacer {
    private let nodes: [NodeID: PlacementNode]
    private let planner: ReplicaPlanner

    init(_ image: MetadataImage, _ conditions: NodeConditions) {
        let registered = conditions.nodes(of: image).filter { image.nodes[$0.id] != nil }
        nodes = Dictionary(uniqueKeysWithValues: registered.map { ($0.id, $0) })
        planner = ReplicaPlanner(registered)
    }

    /// Replicas for `count` new partitions.
    /// - Parameter image: with the request's earlier topics.
    func place(_ count: Int, replicationFactor: Int, beside others: [PartitionRecord], in image: MetadataImage) throws(OperationError)
        -> [[NodeID]]
    {
        guard replicationFactor <= planner.nodesForReplicas else {
            throw OperationError(
                .invalidReplicationFactor,
                "The target replication factor of \(replicationFactor) cannot be reached: the cluster has \(planner.nodesForReplicas) nodes that accept replicas"
            )
        }
        return planner.resize(
            Array(repeating: [], count: count), to: replicationFactor, beside: others.map(\.replicas), totals: image.placement.totals,
            position: Int(image.nextGroup.rawValue - RaftGroupID.firstPartition.rawValue))
    }

    /// Checks a manual assignment: registered nodes, no duplicates, and `count` replicas.
    /// - Parameter current: the partition's present replicas. A leaving or cordoned node may keep a replica, but gets no new one.
    func check(_ replicas: [NodeID], count: Int, current: [NodeID] = []) throws(OperationError) {
        guard !replicas.isEmpty else {
            throw OperationError(.invalidAssignment, "The manual partition assignment includes an empty replica list.")
        }
        var seen: Set<NodeID> = []
        for id in replicas {
            func refusal(_ broker: String) -> OperationError {
                OperationError(.invalidAssignment, "The manual partition assignment includes \(broker).")
            }
            guard let node = nodes[id] else { throw refusal("broker \(id), but no such broker is registered") }
            guard node.fate == .stays || (current.contains(id) && replicas.count <= current.count) else {
                throw refusal("broker \(id), which is being decommissioned")
            }
            guard !node.isCordoned || current.contains(id) else { throw refusal("broker \(id), which is cordoned (cordoned.log.dirs)") }
            guard seen.insert(id).inserted else { throw refusal("the broker \(id) more than once") }
        }
        guard replicas.count == count else {
            throw OperationError(
                .invalidAssignment,
                "The manual partition assignment includes a partition with \(replicas.count) replica(s), but this is not consistent with "
                    + "previous partitions, which have \(count) replica(s).")
        }
    }
}

extension MetadataImage {
    /// Records that an operator has placed these partitions.
    func markManual(_ groups: [RaftGroupID], _ kind: ManualPlacement) -> [MetadataCommand] {
        groups.isEmpty ? [] : [.placement(.markManual(groups, kind))]
    }
}
