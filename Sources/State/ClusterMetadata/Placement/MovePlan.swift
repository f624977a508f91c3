package import Environment
package import KafkaProtocol
package import Placement

/// A reassignment that the controller has planned.
package struct PlannedReassignment: Sendable {
    package let topic: String
    package let topicID: KafkaUUID
    package let partition: Int32
    package let group: RaftGroupID
    package let from: [NodeID]
    package let to: [NodeID]
    /// The size of one replica; nil if no sizes are known.
    package let bytes: Int64?
    /// Nil if the reassignment had begun before the plan, or if this move cancels it.
    package let reason: MoveReason?
    /// The node whose return this cancellation follows.
    var returned: NodeID?

    /// The nodes that get a copy.
    package var adding: [NodeID] { to.filter { !from.contains($0) } }

    package var explanation: String {
        (reason ?? returned.map(MoveReason.returnedNode))?.explanation ?? "its new node is down or nearly full"
    }

    package var copiedBytes: Int64 { reason == nil ? 0 : (bytes ?? 0) * Int64(adding.count) }
}

/// The planner's result for a cluster. It takes time in proportion to the partitions, so compute it on a worker thread.
package struct MovePlan: Sendable {
    /// The most urgent first. Those of one kind alternate between the topics.
    package private(set) var moves: [PlannedReassignment] = []
    /// The reassignments in progress that no operator has chosen.
    package private(set) var running: [PlannedReassignment] = []
    /// What keeps replicas on nodes that they should leave, as sentences without a full stop.
    package private(set) var obstacles: [(node: NodeID, text: String)] = []
    package private(set) var copiedBytes: Int64 = 0

    /// - Parameter sizes: of the partitions that are not empty; nil if they are unknown.
    package init(_ rules: PlacementRules, sizes: [RaftGroupID: Int64]?) {
        let image = rules.image
        let topics = image.topics.values.sorted { $0.name < $1.name }
        let refusing = rules.nodes.filter(rules.refusesCopies).map(\.id)
        func move(_ topic: TopicRecord, _ index: Int, from: [NodeID], to: [NodeID], _ reason: MoveReason?) -> PlannedReassignment {
            let group = topic.partitions[index].group
            return PlannedReassignment(
                topic: topic.name, topicID: topic.id, partition: Int32(index), group: group, from: from, to: to,
                bytes: sizes.map { $0[group] ?? 0 }, reason: reason)
        }
        let placed = topics.map { rules.placedPartitions(of: $0, sizes: sizes) }
        for topic in topics {
            for (index, partition) in topic.partitions.enumerated() {
                guard let former = image.formerReplicas(ofAutomaticMove: partition) else { continue }
                let begun = move(topic, index, from: former, to: partition.replicas, nil)
                running.append(begun)
                if begun.adding.contains(where: refusing.contains) {
                    moves.append(move(topic, index, from: begun.to, to: former, nil))
                } else if let target = rules.targetKeepingReturnedNodes(of: begun) {
                    var cancellation = move(topic, index, from: begun.to, to: target, nil)
                    cancellation.returned = cancellation.adding.first
                    moves.append(cancellation)
                }
            }
        }
        var growth = TopicGrowth(rules)
        for topic in topics {
            for (index, replicas) in growth.targets(in: topic) {
                moves.append(move(topic, index, from: topic.partitions[index].replicas, to: replicas, .defaultFactor))
            }
        }
        let decided = Set(moves.map(\.group))
        let plan = ReplicaPlanner(rules.nodes).plan(placed, scope: rules.scope)
        let planned = plan.moves.filter { !decided.contains(topics[$0.topic].partitions[$0.partition].group) }
            .sorted { ($0.reason, $0.partition, $0.topic) < ($1.reason, $1.partition, $1.topic) }
        moves += planned.map {
            move(topics[$0.topic], $0.partition, from: placed[$0.topic][$0.partition].replicas, to: $0.replicas, $0.reason)
        }
        obstacles = plan.obstacles.map { obstacle in
            let name =
                "\(topics[obstacle.topic].name)-\(obstacle.partition)" + (obstacle.count > 1 ? " and \(obstacle.count - 1) more" : "")
            return (obstacle.node, "the replicas of \(name) stay on node \(obstacle.node): \(obstacle.explanation)")
        }
        if let obstacle = VoterPlanner(rules.nodes).obstacle(for: image.shards?.replicas ?? []) {
            let text = "the replicas of the metadata and the coordinators stay on node \(obstacle.node): \(obstacle.explanation)"
            obstacles.append((obstacle.node, text))
        }
        copiedBytes = moves.reduce(0) { $0 + $1.copiedBytes }
    }

    package var isEmpty: Bool { moves.isEmpty && running.isEmpty && obstacles.isEmpty }
}

extension PlacementRules {
    /// The target of a healing move without the copies that replace nodes which are in sync again; nil if it has none.
    /// A node that is merely up may be empty, or crash again.
    fileprivate func targetKeepingReturnedNodes(of move: PlannedReassignment) -> [NodeID]? {
        guard let home = image.placement.homes[move.group], let inSync = conditions.inSync[move.group] else { return nil }
        var target = move.to
        for (ownSlot, id) in move.from.enumerated() where !move.to.contains(id) && inSync.contains(id) {
            guard nodes.contains(where: { $0.id == id && $0.isUp && $0.fate == .stays }) else { continue }
            let standIns = target.indices.filter { !move.from.contains(target[$0]) && !home.contains(target[$0]) }
            if let slot = standIns.contains(ownSlot) ? ownSlot : standIns.first { target[slot] = id }
        }
        // A move that repairs the racks has a reason of its own, unless it uses a node that was merely started.
        let usesNewNode = nodes.contains { move.to.contains($0.id) && !target.contains($0.id) && move.group < $0.firstGroup }
        guard target != move.to, !image.repairsRacks(move.to, replacing: target) || usesNewNode && !balances else { return nil }
        return Set(target) == Set(move.from) ? move.from : target
    }

    /// The nodes whose replicas would not fit on the other disks. It takes time in proportion to the partitions and the nodes.
    package func irreplaceableNodes(sizes: [RaftGroupID: Int64]) -> [NodeID] {
        let topics = image.topics.values.sorted { $0.name < $1.name }
        return HealingRoom(nodes).irreplaceableNodes(topics.map { placedPartitions(of: $0, sizes: sizes) })
    }

    fileprivate func placedPartitions(of topic: TopicRecord, sizes: [RaftGroupID: Int64]?) -> [PlacedPartition] {
        topic.partitions.map { partition in
            let group = partition.group
            // Balancing would only repair the racks again.
            let home = image.placement.homes[group].flatMap { balances && image.repairsRacks(partition.replicas, replacing: $0) ? nil : $0 }
            var placed = PlacedPartition(
                partition.replicas, former: image.moves[group], bytes: sizes?[group] ?? 0, manual: image.placement.manual[group],
                home: home, group: group)
            if partition.replicas.count == 2 { placed.loneVoter = image.loneVoters[group]?.voter.node }
            return placed
        }
    }
}

extension MetadataImage {
    func repairsRacks(_ replicas: [NodeID], replacing others: [NodeID]) -> Bool {
        replicas.count == others.count && survivesRack(replicas) && !survivesRack(others)
    }

    func survivesRack(_ replicas: [NodeID]) -> Bool {
        FaultTolerance(voters: replicas.count, working: replicas.map { nodes[$0]?.rack }).survivesRack
    }

    /// The partition's replicas before a reassignment that the controller has begun; nil if there is none. The controller changes a
    /// replication factor only in ``TopicGrowth``.
    func formerReplicas(ofAutomaticMove partition: PartitionRecord) -> [NodeID]? {
        guard let former = moves[partition.group], former.count == partition.replicas.count || placement.growing.contains(partition.group),
            placement.manual[partition.group] != .replicas || placement.homes[partition.group] != nil
        else { return nil }
        return former
    }
}
