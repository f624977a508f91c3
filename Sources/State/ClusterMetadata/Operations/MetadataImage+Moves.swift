package import Environment
import Placement

/// A request to reassign a partition.
package struct PartitionMove: Sendable {
    package var topic: String
    package var partition: Int32
    /// nil cancels the reassignment in progress.
    package var replicas: [NodeID]?

    package init(topic: String, partition: Int32, replicas: [NodeID]?) {
        self.topic = topic
        self.partition = partition
        self.replicas = replicas
    }
}

extension MetadataImage {
    /// Decides partition reassignments. Each succeeds or fails independently.
    /// - Parameters:
    ///   - changesFactor: whether a reassignment may change the replication factor.
    ///   - isManual: whether an operator has chosen the nodes, so that healing and balancing must respect them.
    /// - Returns: an error or nil for each partition, in request order.
    package func movePartitions(
        _ wanted: [PartitionMove], changesFactor: Bool = true, isManual: Bool = true, conditions: NodeConditions = NodeConditions()
    ) -> MetadataDecision<[OperationError?]> {
        let placer = ReplicaPlacer(self, conditions)
        var commands: [MetadataCommand] = []
        var manual: [ManualPlacement: [RaftGroupID]] = [:]
        let outcomes = wanted.map { move -> OperationError? in
            do throws(OperationError) {
                if let command = try command(for: move, changesFactor, placer) { commands.append(command) }
                if isManual, let replicas = move.replicas, let partition = partition(move.topic, move.partition) {
                    manual[Set(replicas) == Set(partition.replicas) ? .leader : .replicas, default: []].append(partition.group)
                }
                return nil
            } catch {
                return error
            }
        }
        // The marks come first, so that the controller never takes such a move for its own.
        let marks = [ManualPlacement.replicas, .leader].flatMap { markManual(manual[$0] ?? [], $0) }
        return MetadataDecision(marks + commands, outcomes)
    }

    private func command(for move: PartitionMove, _ changesFactor: Bool, _ placer: ReplicaPlacer) throws(OperationError) -> MetadataCommand?
    {
        guard let topic = topics[move.topic], let partition = partition(move.topic, move.partition) else {
            throw OperationError(.unknownTopic, "there is no partition \(move.topic)-\(move.partition)")
        }
        let replicas: [NodeID]
        if let wanted = move.replicas {
            try placer.check(wanted, count: wanted.count, current: partition.replicas)
            // As in Kafka, the factor of a moving partition is that of its target.
            guard changesFactor || wanted.count == partition.replicas.count else {
                throw OperationError(
                    .invalidReplicationFactor, "The replication factor is changed from \(partition.replicas.count) to \(wanted.count)")
            }
            replicas = wanted
        } else {
            guard let before = moves[partition.group] else { throw OperationError(.noMove, "the partition is not being reassigned") }
            replicas = before
        }
        guard replicas != partition.replicas else { return nil }
        return .moveReplicas(topic: topic.id, [ReplicaMove(partition: move.partition, replicas: replicas)])
    }

    /// Ends the reassignments whose Raft groups have reached these replicas, unless a partition has been reassigned again since.
    package func endMoves(arrivedAt replicas: [RaftGroupID: [NodeID]]) -> MetadataDecision<Void> {
        let ended = topics.values.flatMap { topic in
            topic.partitions.filter { replicas[$0.group] == $0.replicas && moves[$0.group] != nil }
        }
        return MetadataDecision(placement.arrival(of: ended), ())
    }

    /// Unregisters a node. It must have no replicas and no votes.
    /// - Parameter votes: how many Raft groups of the metadata, the coordinators and moving partitions may still count it as a voter.
    package func unregister(_ node: NodeID, votes: Int = 0) -> MetadataDecision<OperationError?> {
        guard nodes[node] != nil else {
            return MetadataDecision([], OperationError(.unknownNode, "Broker ID \(node) is not currently registered"))
        }
        let left = holdings(of: node)
        guard left == 0 else {
            return MetadataDecision(
                [],
                OperationError(
                    .invalidRequest,
                    """
                    node \(node) still has \(left) replicas: `martlet cluster remove-node \(node)` moves them to available nodes; \
                    `martlet cluster status` lists the unavailable nodes
                    """))
        }
        guard votes == 0 else {
            let message = "node \(node) is still a voter of \(votes) Raft groups of the metadata, coordinators or moving partitions"
            return MetadataDecision([], OperationError(.invalidRequest, message))
        }
        return MetadataDecision([.unregisterNode(node)], nil)
    }

    /// The number of current or target replicas on a node, including those of coordinator shards.
    package func holdings(of node: NodeID) -> Int {
        partitionsHeld(by: node) + coordinators.reduce(0) { $0 + ($1.replicas.contains(node) ? Int($1.count) : 0) }
    }

    /// Whether ``holdings(of:)`` is zero. It does not visit the partitions.
    package func holdsNothing(_ node: NodeID) -> Bool {
        placement.totals.replicas(on: node) == 0 && shards?.replicas.contains(node) == false && !moves.values.joined().contains(node)
    }

    func partitionsHeld(by node: NodeID) -> Int {
        topics.values.reduce(0) { $0 + $1.partitions.count { $0.replicas.contains(node) || moves[$0.group]?.contains(node) == true } }
    }
}
