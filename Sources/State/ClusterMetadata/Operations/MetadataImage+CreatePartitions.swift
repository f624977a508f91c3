package import Environment
import Placement

/// A request to add partitions to a topic.
package struct PartitionIncrease: Sendable {
    package var topic: String
    /// The new total number of partitions.
    package var count: Int32
    /// The replicas of each new partition; nil: placed by the planner.
    package var assignments: [[NodeID]]?

    package init(topic: String, count: Int32, assignments: [[NodeID]]?) {
        self.topic = topic
        self.count = count
        self.assignments = assignments
    }
}

extension MetadataImage {
    /// Decides requests to add partitions. Each topic succeeds or fails independently, and later ones see the effect of earlier ones.
    /// - Parameter conditions: of the nodes at the time of the request.
    /// - Returns: the new partitions or an error for each topic, in request order.
    package func createPartitions(
        _ wanted: [PartitionIncrease], limits: MetadataLimits, conditions: NodeConditions = NodeConditions(), validateOnly: Bool = false
    ) -> MetadataDecision<[Result<[PartitionRecord], OperationError>]> {
        let placer = ReplicaPlacer(self, conditions)
        var after = self
        var partitionsLeft = limits.partitionsPerRequestMax
        var commands: [MetadataCommand] = []
        let outcomes = wanted.map { increase -> Result<[PartitionRecord], OperationError> in
            do throws(OperationError) {
                let (command, partitions) = try after.command(for: increase, limits: limits, placer, partitionsLeft: &partitionsLeft)
                after.replay(command)
                commands += [command] + (increase.assignments == nil ? [] : markManual(partitions.map(\.group), .replicas))
                if increase.assignments == nil, let first = partition(increase.topic, 0), placement.growing.contains(first.group) {
                    commands += markGrowing(partitions)
                }
                return .success(partitions)
            } catch {
                return .failure(error)
            }
        }
        return MetadataDecision(validateOnly ? [] : commands, outcomes)
    }

    private func command(
        for increase: PartitionIncrease, limits: MetadataLimits, _ placer: ReplicaPlacer, partitionsLeft: inout Int
    ) throws(OperationError) -> (MetadataCommand, [PartitionRecord]) {
        guard let topic = topics[increase.topic] else {
            throw OperationError(.unknownTopic, "This server does not host this topic-partition.")
        }
        try mirrors.checkChange(of: "its partitions", in: topic, as: .invalidPartitions)
        let now = topic.partitions.count
        let added = Int(increase.count) - now
        guard added > 0 else {
            throw OperationError(
                .invalidPartitions,
                added == 0
                    ? "Topic already has \(now) partition(s)."
                    : "The topic \(topic.name) currently has \(now) partition(s); \(increase.count) would not be an increase.")
        }
        guard added <= partitionsLeft, partitionCount + added <= limits.partitionLimit.count else {
            throw tooMany(added, limits)
        }
        let factor = topic.partitions.first?.replicas.count ?? 1
        let replicas: [[NodeID]]
        if let assignments = increase.assignments {
            guard assignments.count == added else {
                throw OperationError(
                    .invalidAssignment,
                    "Attempted to add \(added) additional partition(s), but only \(assignments.count) assignment(s) were specified."
                )
            }
            for assignment in assignments { try placer.check(assignment, count: factor) }
            replicas = assignments
        } else {
            replicas = try placer.place(added, replicationFactor: factor, beside: topic.partitions, in: self)
        }
        partitionsLeft -= added
        let partitions = replicas.enumerated().map { PartitionRecord(group: group(after: $0.offset), replicas: $0.element) }
        return (.addPartitions(topic: topic.id, partitions), partitions)
    }
}
