package import KafkaClient

/// The new replicas of some partitions, checked against the cluster's layout as a whole before any of them moves.
package struct ReassignmentPlan: Equatable, Sendable {
    package enum Goal: Equatable, Sendable {
        /// The first is the preferred leader.
        case replicas([Int32])
        case replicationFactor(Int)
        /// Replaces one node with another, in the partitions that have a replica on the first.
        case move(from: Int32, to: Int32)
    }

    package struct Step: Encodable, Equatable, Sendable {
        package var topic: String
        package var partition: Int32
        package var from: [Int32]
        package var to: [Int32]

        package init(topic: String, partition: Int32, from: [Int32], to: [Int32]) {
            self.topic = topic
            self.partition = partition
            self.from = from
            self.to = to
        }

        package var place: TopicPartition { TopicPartition(topic, partition) }
    }

    /// Includes the partitions that are already moving to the wanted replicas.
    package private(set) var steps: [Step] = []
    /// How the plan lowers fault tolerance; nil if it does not.
    package private(set) var toleranceLoss: String?
    /// Whether the planner has chosen the nodes, so that healing and balancing may change them.
    package private(set) var isPlanned = false

    /// - Parameter selection: nil for all topics.
    package init(_ goal: Goal, for selection: [TopicSelection]?, in layout: ClusterLayout, hasConsent: Bool) throws(CommandRefusal) {
        try Self.check(goal, layout)
        let partitions = try layout.partitions(in: selection)
        var resized: [TopicPartition: [Int32]] = [:]
        if case .replicationFactor(let count) = goal {
            resized = layout.resized(partitions, to: count)
            isPlanned = true
        }
        for partition in partitions {
            let target: [Int32] =
                switch goal {
                case .replicas(let nodes): nodes
                case .replicationFactor: resized[partition.place] ?? partition.replicas
                case .move(let from, let to): partition.replicas.map { $0 == from ? to : $0 }
                }
            try add(partition, target, layout)
        }
        if let toleranceLoss, !hasConsent { throw CommandRefusal("\(toleranceLoss). To accept that, add --allow-lower-fault-tolerance") }
    }

    private static func check(_ goal: Goal, _ layout: ClusterLayout) throws(CommandRefusal) {
        let named: [Int32]
        switch goal {
        case .replicas(let nodes): named = nodes
        case .move(let from, let to): named = [from, to]
        case .replicationFactor(let count):
            let available = layout.stayingNodes.count { layout.nodes[$0]?.isCordoned == false }
            guard count > available else { return }
            throw CommandRefusal("replication factor \(count) needs \(count) nodes, and the cluster has \(available) that accept replicas")
        }
        if let unknown = named.first(where: { layout.nodes[$0] == nil }) {
            throw CommandRefusal("node \(unknown) is not part of the cluster: see martlet cluster nodes")
        }
    }

    private mutating func add(_ partition: ClusterLayout.Partition, _ target: [Int32], _ layout: ClusterLayout) throws(CommandRefusal) {
        let place = partition.place
        if partition.move != nil {
            guard target == partition.replicas else {
                throw CommandRefusal("\(place) is already being reassigned: wait for that, or cancel it with --cancel", isTransient: true)
            }
            return steps.append(Step(topic: place.topic, partition: place.partition, from: partition.formerReplicas, to: target))
        }
        guard target != partition.replicas else { return }
        if let repeated = target.first(where: { node in target.count { $0 == node } > 1 }) {
            throw CommandRefusal("\(place) would have two replicas on node \(repeated)")
        }
        let leaving = target.filter { layout.nodes[$0]?.state == .leaving }
        if let node = leaving.first(where: { !partition.replicas.contains($0) || target.count > partition.replicas.count }) {
            throw CommandRefusal("node \(node) is being decommissioned, so \(place) cannot be assigned to it", isTransient: true)
        }
        if let node = target.first(where: { layout.nodes[$0]?.isCordoned == true && !partition.replicas.contains($0) }) {
            throw CommandRefusal("node \(node) is cordoned (cordoned.log.dirs), so \(place) cannot be assigned to it", isTransient: true)
        }
        if let obstacle = layout.obstacle(to: target, for: partition) { throw CommandRefusal(obstacle, isTransient: true) }
        toleranceLoss = toleranceLoss ?? Self.loss(partition, target, layout)
        steps.append(Step(topic: place.topic, partition: place.partition, from: partition.replicas, to: target))
    }

    private static func loss(_ partition: ClusterLayout.Partition, _ target: [Int32], _ layout: ClusterLayout) -> String? {
        func racks(_ nodes: [Int32]) -> Int { Set(nodes.map { layout.nodes[$0]?.rack }).count }
        let before = partition.replicas
        let change: String
        if target.count < before.count {
            change = "the replication factor of \(partition.place) falls from \(before.count) to \(target.count)"
        } else if racks(target) < racks(before) {
            change = "the number of racks that hold \(partition.place) falls from \(racks(before)) to \(racks(target))"
        } else {
            return nil
        }
        return "this lowers fault tolerance: \(change)"
    }
}

extension ClusterLayout {
    /// - Parameter selection: nil for all topics.
    package func partitions(in selection: [TopicSelection]?) throws(CommandRefusal) -> [Partition] {
        guard let selection else { return partitions }
        let counts = Dictionary(partitions.map { ($0.place.topic, Int32(1)) }, uniquingKeysWith: +)
        var wanted: Set<TopicPartition> = []
        for part in selection {
            guard let count = counts[part.topic] else {
                throw CommandRefusal("topic \(part.topic) does not exist; `martlet topics list` shows the existing topics")
            }
            if let missing = part.partitions?.first(where: { $0 >= count }) {
                throw CommandRefusal("partition \(missing) of \(part.topic): the topic has \(count) partitions")
            }
            wanted.formUnion((part.partitions ?? Array(0..<count)).map { TopicPartition(part.topic, $0) })
        }
        return partitions.filter { wanted.contains($0.place) }
    }
}
