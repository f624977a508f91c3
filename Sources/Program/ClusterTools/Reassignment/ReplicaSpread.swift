package import KafkaClient

/// Plans the moves that give a node its share of the replicas, taken from the nodes that have the most.
package struct ReplicaSpread {
    private let node: Int32
    private let racks: [Int32: String]
    private var partitions: [(place: TopicPartition, replicas: [Int32])]
    private let staying: Set<Int32>
    private var load: [Int32: Int] = [:]
    private var preferred = 0
    /// The node's target: an equal share of all replicas, and of all preferred leaderships.
    private let replicasWanted: Int
    private let preferredWanted: Int

    /// - Parameter nodes: the nodes that may hold replicas, including this one.
    package init(onto node: Int32, of view: ClusterView, among nodes: [Int32]) {
        self.node = node
        staying = Set(nodes)
        racks = Dictionary(uniqueKeysWithValues: view.brokers.compactMap { broker in broker.rack.map { (broker.id, $0) } })
        partitions = view.topics.flatMap { topic in topic.partitions.map { (TopicPartition(topic.name, $0.index), $0.replicas) } }
        for id in nodes { load[id] = 0 }
        for partition in partitions { for replica in partition.replicas { load[replica, default: 0] += 1 } }
        let count = max(1, nodes.count)
        replicasWanted = partitions.reduce(0) { $0 + $1.replicas.count } / count
        preferredWanted = partitions.count / count
        preferred = partitions.count { $0.replicas.first == node }
    }

    /// The new replicas of the partitions to move. In each partition, the node replaces one other replica.
    package mutating func moves() -> [TopicPartition: [Int32]] {
        var moves: [TopicPartition: [Int32]] = [:]
        while load[node, default: 0] < replicasWanted, let (index, donor) = next() {
            if partitions[index].replicas[donor] == partitions[index].replicas.first { preferred += 1 }
            load[partitions[index].replicas[donor], default: 1] -= 1
            load[node, default: 0] += 1
            partitions[index].replicas[donor] = node
            moves[partitions[index].place] = partitions[index].replicas
        }
        return moves
    }

    /// The next replica to move. Prefers the most loaded node, and keeps the preferred leaderships in proportion.
    private func next() -> (partition: Int, donor: Int)? {
        var best: (partition: Int, donor: Int, rank: (Int, Int, Int))?
        for (index, partition) in partitions.enumerated() where !partition.replicas.contains(node) {
            // The controller is moving this partition off a node that is being decommissioned.
            guard staying.isSuperset(of: partition.replicas) else { continue }
            for (donor, replica) in partition.replicas.enumerated() {
                let others = partition.replicas.filter { $0 != replica }
                let sharesRack = racks[node].map { rack in others.contains { racks[$0] == rack } } ?? false
                let isWanted = (donor == 0) == (preferred < preferredWanted)
                let rank = (sharesRack ? 0 : 1, load[replica] ?? 0, isWanted ? 1 : 0)
                if best.map({ rank > $0.rank }) ?? true { best = (index, donor, rank) }
            }
        }
        guard let best, (load[partitions[best.partition].replicas[best.donor]] ?? 0) > load[node, default: 0] else { return nil }
        return (best.partition, best.donor)
    }
}
