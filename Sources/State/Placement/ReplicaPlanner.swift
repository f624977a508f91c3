package import Environment

/// Chooses the nodes of all replicas: for new partitions, for another replication factor, and for healing and balancing. Pure.
package struct ReplicaPlanner: Sendable {
    /// Each scope includes the ones before it.
    package enum Scope: Sendable, Comparable {
        /// Replaces the replicas on dead and leaving nodes.
        case departures
        /// Gives returned nodes their replicas back, and repairs a partition's racks with the nodes that are older than it.
        case racks
        /// Repairs racks with all nodes, relieves filling disks, and spreads replicas, bytes and leaders.
        case balance
    }

    let topology: Topology

    package init(_ nodes: [PlacementNode]) { topology = Topology(nodes) }

    /// The largest replication factor that new partitions can have.
    package var nodesForReplicas: Int { topology.nodes.count(where: \.acceptsReplicas) }

    /// The moves toward the best placement within the scope. A second plan for the result is empty, unless the first has freed disk space.
    package func plan(_ topics: [[PlacedPartition]], scope: Scope) -> PlacementPlan {
        var assignment = Assignment(topology)
        for topic in topics { assignment.add(topic: topic) }
        var repairs = Repairs(topology)
        repairs.evacuate(&assignment)
        if scope >= .racks {
            repairs.restoreHomes(&assignment)
            repairs.separateRacks(&assignment, usesNewNodes: scope == .balance)
        }
        if scope == .balance {
            repairs.relieveDisks(&assignment)
            balance(&assignment)
        }
        var plan = PlacementPlan()
        plan.obstacles = repairs.obstacles
        for (topic, partitions) in assignment.topics.enumerated() {
            for partition in partitions {
                guard let reason = assignment.reasons[partition] else { continue }
                let index = partition - partitions.lowerBound
                plan.moves.append(.init(topic: topic, partition: index, replicas: assignment.replicas(of: partition), reason: reason))
            }
        }
        return plan
    }

    private func balance(_ assignment: inout Assignment) {
        var replicas = TopicLeveler(topology)
        replicas.levelAllTopics(in: &assignment)
        // An exchange of bytes can make way for a move that evens out a topic.
        while true {
            var bytes = ByteLeveler(assignment, hasOtherMoves: assignment.reasons.contains { $0 != nil })
            guard bytes.level(&assignment) else { break }
            replicas.levelAllTopics(in: &assignment)
        }
        var leaderships = Array(repeating: 0, count: topology.count)
        for partition in assignment.partitions.indices {
            if let first = assignment.slots(of: partition).first { leaderships[assignment.nodeOfSlot[first]] += 1 }
        }
        var leaders = TopicLeveler(topology, leaderships: leaderships)
        while leaders.levelAllTopics(in: &assignment) {}
    }

    /// Gives some partitions of a topic this many replicas. They keep as many of theirs as they can, because each new one costs a copy.
    /// - Parameters:
    ///   - changing: the present replicas of those partitions; empty for a new one.
    ///   - others: those of the topic's other partitions.
    ///   - totals: of the whole cluster, before the change.
    ///   - position: varies the choice between equal nodes.
    /// - Returns: the new replicas. There are fewer than `count` only if too few nodes accept replicas.
    package func resize(
        _ changing: [[NodeID]], to count: Int, beside others: [[NodeID]] = [], totals: ReplicaTotals = ReplicaTotals(), position: Int = 0
    ) -> [[NodeID]] {
        var assignment = Assignment(topology)
        assignment.add(topic: others.map { PlacedPartition($0, manual: .replicas) } + changing.map { PlacedPartition($0) }, slotsMin: count)
        assignment.loads = topology.nodes.map { Int64(totals.replicas(on: $0.id)) * Assignment.replicaOverhead }
        assignment.keepsOldReplicas = true
        var choice = NodeChoice(topology)
        assignment.countReplicas(of: assignment.partitions.indices, in: &choice.shares)
        var leaderships = topology.nodes.map { totals.leaderships(of: $0.id) }
        let partitions = others.count..<assignment.partitions.count
        for (partition, present) in zip(partitions, changing) {
            assignment.isFree[partition] = present.count < count
            for _ in min(count, present.count)..<present.count {
                guard let slot = choice.worstSlot(among: assignment.slots(of: partition), in: assignment) else { break }
                choice.move(slot, to: nil, in: &assignment, because: .replicas)
            }
            if present.count < count { fill(partition, position: position + partition - others.count, &choice, &assignment) }
        }
        var replicas = TopicLeveler(topology)
        replicas.levelAllTopics(in: &assignment)
        for (partition, present) in zip(partitions, changing) where present.isEmpty {
            if let leader = assignment.replicas(of: partition).first.flatMap(topology.position) { leaderships[leader] += 1 }
        }
        var leaders = TopicLeveler(topology, leaderships: leaderships)
        leaders.levelAllTopics(in: &assignment)
        return partitions.map(assignment.replicas)
    }

    /// Between equal nodes, the leaders go round. After each round the followers shift one place further from their leader, so that the
    /// load of a failed node spreads over all others.
    private func fill(_ partition: PartitionIndex, position: Int, _ choice: inout NodeChoice, _ assignment: inout Assignment) {
        let slots = assignment.slots(of: partition)
        let count = max(1, topology.count)
        let shift = position / count % max(1, count - 1)
        for slot in slots where assignment.node(in: slot) == nil {
            let first = slot == slots.lowerBound ? position : assignment.nodeOfSlot[slots.lowerBound] + 1 + shift
            guard let node = choice.best(for: slot, in: assignment, from: first, where: { topology.nodes[$0].acceptsReplicas }) else {
                return
            }
            choice.move(slot, to: node, in: &assignment, because: .replicas)
        }
    }
}
