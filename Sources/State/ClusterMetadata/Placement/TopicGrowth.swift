import Environment
import Placement

/// Gives the partitions in ``PlacementState/growing`` three replicas, when a cluster that has enough nodes for that is balanced.
struct TopicGrowth {
    /// The default replication factor of a cluster that is large enough.
    static let factor = 3

    private let image: MetadataImage
    /// Nil if nothing grows now.
    private let planner: ReplicaPlanner?
    private var totals: ReplicaTotals

    init(_ rules: PlacementRules) {
        image = rules.image
        totals = image.placement.totals
        var nodes = rules.nodes
        for index in nodes.indices where rules.refusesCopies(nodes[index]) { nodes[index].isCordoned = true }
        let planner = ReplicaPlanner(nodes)
        self.planner =
            rules.scope == .balance && planner.nodesForReplicas >= Self.factor && !image.placement.growing.isEmpty ? planner : nil
    }

    /// The new replicas of the topic's partitions that grow now. Later calls take them into account.
    mutating func targets(in topic: TopicRecord) -> [(index: Int, replicas: [NodeID])] {
        guard let planner else { return [] }
        func grows(_ partition: PartitionRecord) -> Bool {
            partition.replicas.count < Self.factor && image.placement.growing.contains(partition.group)
                && image.moves[partition.group] == nil
        }
        let indices = topic.partitions.indices.filter { grows(topic.partitions[$0]) }
        guard !indices.isEmpty else { return [] }
        let present = indices.map { topic.partitions[$0].replicas }
        let others = topic.partitions.filter { !grows($0) }.map(\.replicas)
        let grown = planner.resize(present, to: Self.factor, beside: others, totals: totals)
        // The present replicas stay in front, so that no leadership waits for a copy. Balancing spreads the leaders afterwards.
        let targets = zip(present, grown).map { present, grown in
            Array((present + grown.filter { !present.contains($0) }).prefix(Self.factor))
        }
        for replicas in present { totals.remove(replicas) }
        for replicas in targets { totals.add(replicas) }
        return zip(indices, targets).map { (index: $0, replicas: $1) }
    }
}

extension MetadataImage {
    /// Records that these new partitions follow the default replication factor.
    func markGrowing(_ partitions: [PartitionRecord]) -> [MetadataCommand] {
        let groups = partitions.filter { $0.replicas.count < TopicGrowth.factor }.map(\.group)
        return featureLevel >= .growingTopics && !groups.isEmpty ? [.placement(.markGrowing(groups))] : []
    }
}
