import Environment
import KafkaClient
import Placement

extension ClusterLayout {
    /// The planner's replicas for those of the partitions that have another replication factor.
    func resized(_ selected: [Partition], to count: Int) -> [TopicPartition: [Int32]] {
        func ids(_ partition: Partition) -> [NodeID] { partition.replicas.map { NodeID($0) } }
        let planner = ReplicaPlanner(Set(nodes.keys).union(selected.flatMap(\.replicas)).map(placementNode))
        var totals = ReplicaTotals()
        for partition in partitions { totals.add(ids(partition)) }
        let changing = Set(selected.filter { $0.replicas.count != count }.map(\.place))
        var result: [TopicPartition: [Int32]] = [:]
        for (_, topic) in Dictionary(grouping: partitions, by: \.place.topic).sorted(by: { $0.key < $1.key }) {
            let own = topic.filter { changing.contains($0.place) }
            guard !own.isEmpty else { continue }
            let others = topic.filter { !changing.contains($0.place) }.map(ids)
            for (partition, replicas) in zip(own, planner.resize(own.map(ids), to: count, beside: others, totals: totals)) {
                totals.remove(ids(partition))
                totals.add(replicas)
                result[partition.place] = replicas.map(\.rawValue)
            }
        }
        return result
    }

    private func placementNode(_ id: Int32) -> PlacementNode {
        var node = PlacementNode(NodeID(id), rack: nodes[id]?.rack)
        node.isUp = isUp(id)
        node.isCordoned = nodes[id]?.isCordoned ?? false
        node.disk = nodes[id]?.disk
        if nodes[id] == nil || nodes[id]?.state == .leaving { node.fate = .leaves(acceptsFewerRacks: true) }
        return node
    }
}
