package import Environment
import Placement

extension MetadataImage {
    /// Decides the creation of topics. Each succeeds or fails independently, and later ones see the effect of earlier ones.
    ///
    /// - Parameters:
    ///   - conditions: of the nodes at the time of the request.
    ///   - validateOnly: whether to return the results without any commands.
    /// - Returns: the new record or an error for each topic, in request order.
    package func createTopics(
        _ wanted: [TopicCreation], defaults: TopicDefaults, limits: MetadataLimits, conditions: NodeConditions = NodeConditions(),
        validateOnly: Bool = false
    ) -> MetadataDecision<[Result<TopicRecord, OperationError>]> {
        let placer = ReplicaPlacer(self, conditions)
        var after = self
        var partitionsLeft = limits.partitionsPerRequestMax
        var commands: [MetadataCommand] = []
        let outcomes = wanted.map { topic -> Result<TopicRecord, OperationError> in
            do throws(OperationError) {
                let record = try after.record(of: topic, defaults: defaults, limits: limits, placer, partitionsLeft: &partitionsLeft)
                let command = MetadataCommand.createTopic(record)
                after.replay(command)
                commands += [command] + (topic.assignments.isEmpty ? [] : markManual(record.partitions.map(\.group), .replicas))
                if topic.replicationFactor == -1, topic.assignments.isEmpty, defaults.isLimitedByNodes {
                    commands += markGrowing(record.partitions)
                }
                return .success(record)
            } catch {
                return .failure(error)
            }
        }
        return MetadataDecision(validateOnly ? [] : commands, outcomes)
    }

    private func record(
        of topic: TopicCreation, defaults: TopicDefaults, limits: MetadataLimits, _ placer: ReplicaPlacer, partitionsLeft: inout Int
    ) throws(OperationError) -> TopicRecord {
        try TopicName.checkCreation(of: topic.name)
        guard topics[topic.name] == nil else { throw OperationError(.topicExists, "Topic '\(topic.name)' already exists.") }
        guard collisions[TopicName.collisionKey(topic.name)] == nil else {
            throw OperationError(
                .invalidTopicName,
                "Topic '\(topic.name)' collides with existing topic: the names differ only in '.' and '_', and would be identical in metrics"
            )
        }
        let replicas =
            topic.assignments.isEmpty
            ? try placed(topic, defaults: defaults, limits: limits, placer, partitionsLeft: partitionsLeft) : try assigned(topic, placer)
        guard replicas.count <= partitionsLeft, partitionCount + replicas.count <= limits.partitionLimit.count else {
            throw tooMany(replicas.count, limits)
        }
        partitionsLeft -= replicas.count
        let configs = try configs(of: topic, defaults, limits)
        try checkSize(of: configs, for: .topic(topic.name), current: [:], limits)
        let partitions = replicas.enumerated().map { PartitionRecord(group: group(after: $0.offset), replicas: $0.element) }
        return TopicRecord(name: topic.name, id: topic.id, partitions: partitions, configs: configs)
    }

    /// The unused Raft group id at this position, counted from 0. The ids are 64 bits wide and sequential, so they do not run out.
    func group(after position: Int) -> RaftGroupID { RaftGroupID(nextGroup.rawValue + UInt64(position)) }

    func tooMany(_ count: Int, _ limits: MetadataLimits) -> OperationError {
        OperationError(.limitExceeded, limits.refusal(ofPartitions: count, beside: partitionCount))
    }

    // MARK: - Replicas

    private func placed(
        _ topic: TopicCreation, defaults: TopicDefaults, limits: MetadataLimits, _ placer: ReplicaPlacer, partitionsLeft: Int
    ) throws(OperationError) -> [[NodeID]] {
        guard topic.partitions == -1 || topic.partitions > 0 else {
            throw OperationError(
                .invalidPartitions,
                "Number of partitions was set to an invalid value, \(topic.partitions): expected 1 or more, or -1 for the default")
        }
        guard topic.replicationFactor == -1 || topic.replicationFactor > 0 else {
            throw OperationError(
                .invalidReplicationFactor,
                "Replication factor must be larger than 0, or -1 for the default; it is \(topic.replicationFactor)")
        }
        let count = Int(topic.partitions == -1 ? defaults.partitions : topic.partitions)
        let factor = Int(topic.replicationFactor == -1 ? defaults.replicationFactor : topic.replicationFactor)
        guard count <= partitionsLeft else { throw tooMany(count, limits) }
        return try placer.place(count, replicationFactor: factor, beside: [], in: self)
    }

    private func assigned(_ topic: TopicCreation, _ placer: ReplicaPlacer) throws(OperationError) -> [[NodeID]] {
        guard topic.partitions == -1, topic.replicationFactor == -1 else {
            throw OperationError(
                .invalidRequest, "With a manual partition assignment, the number of partitions and the replication factor must be -1")
        }
        var byPartition: [Int32: [NodeID]] = [:]
        for assignment in topic.assignments {
            guard byPartition.updateValue(assignment.replicas, forKey: assignment.partition) == nil else {
                throw OperationError(
                    .invalidAssignment, "There are multiple manual partition assignments for partition \(assignment.partition)")
            }
        }
        let ordered = (0..<topic.assignments.count).compactMap { byPartition[Int32($0)] }
        guard ordered.count == topic.assignments.count else {
            throw OperationError(.invalidAssignment, "The partitions assigned must be a consecutive 0-based sequence: 0, 1, 2 and so on")
        }
        for replicas in ordered { try placer.check(replicas, count: ordered[0].count) }
        return ordered
    }

    // MARK: - Settings

    private func configs(of topic: TopicCreation, _ defaults: TopicDefaults, _ limits: MetadataLimits) throws(OperationError) -> [String:
        String]
    {
        var configs: [String: String] = [:]
        for change in topic.configs {
            guard let value = change.value else {
                throw OperationError(
                    .invalidConfig, "Null value not supported for topic configs: \(change.name)")
            }
            guard configs[change.name] == nil else { throw OperationError(.invalidRequest, "\(change.name) is set twice") }
            try Self.checkSize(ofConfig: change.name, value, limits)
            configs[change.name] = try Self.valid { () throws(ConfigProblem) in try TopicConfigs.normalized(change.name, value) }
        }
        PublishingSettings.assignFormat(in: &configs, from: [:])
        let problem =
            TopicConfigs.problem(together: configs, in: self) ?? TopicConfigs.sharedObjectsProblem(configs, among: topics)
            ?? TopicConfigs.archiveProblem(configs, hasArchive: defaults.hasArchive) { defaults.configs[$0] }
        if let problem { throw OperationError(.invalidConfig, problem.answer) }
        return configs
    }

    static func valid<T>(_ body: () throws(ConfigProblem) -> T) throws(OperationError) -> T {
        do throws(ConfigProblem) {
            return try body()
        } catch {
            throw OperationError(.invalidConfig, error.answer)
        }
    }
}
