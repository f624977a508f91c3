package import Environment

extension MetadataImage {
    /// Decides the creation of topics. Each succeeds or fails independently, and later ones see the effect of earlier ones.
    ///
    /// - Parameters:
    ///   - offline: the nodes that were down at the time of the request.
    ///   - validateOnly: whether to return the results without any commands.
    /// - Returns: the new record or an error for each topic, in request order.
    package func createTopics(
        _ wanted: [TopicCreation], defaults: TopicDefaults, limits: MetadataLimits, offline: Set<NodeID> = [], validateOnly: Bool = false
    ) -> MetadataDecision<[Result<TopicRecord, OperationError>]> {
        var after = self
        var partitionsLeft = limits.partitionsPerRequestMax
        var commands: [MetadataCommand] = []
        let outcomes = wanted.map { topic -> Result<TopicRecord, OperationError> in
            do throws(OperationError) {
                let record = try after.record(
                    of: topic, defaults: defaults, limits: limits, offline: offline, partitionsLeft: &partitionsLeft)
                let command = MetadataCommand.createTopic(record)
                after.replay(command)
                commands.append(command)
                return .success(record)
            } catch {
                return .failure(error)
            }
        }
        return MetadataDecision(validateOnly ? [] : commands, outcomes)
    }

    private func record(
        of topic: TopicCreation, defaults: TopicDefaults, limits: MetadataLimits, offline: Set<NodeID>, partitionsLeft: inout Int
    ) throws(OperationError) -> TopicRecord {
        if let problem = TopicName.problem(topic.name) { throw OperationError(.invalidTopicName, problem) }
        guard !TopicName.isReserved(topic.name) else {
            throw OperationError(.invalidTopicName, "Topic name is invalid: '\(topic.name)' is reserved")
        }
        guard topics[topic.name] == nil else { throw OperationError(.topicExists, "Topic '\(topic.name)' already exists") }
        guard collisions[TopicName.collisionKey(topic.name)] == nil else {
            throw OperationError(
                .invalidTopicName,
                "Topic '\(topic.name)' collides with existing topic: the names differ only in '.' and '_', and would be identical in metrics"
            )
        }
        let replicas =
            topic.assignments.isEmpty
            ? try placed(topic, defaults: defaults, limits: limits, offline: offline, partitionsLeft: partitionsLeft) : try assigned(topic)
        guard replicas.count <= partitionsLeft, partitionCount + replicas.count <= limits.partitionLimit(at: featureLevel).count else {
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
        OperationError(.limitExceeded, limits.refusal(ofPartitions: count, beside: partitionCount, at: featureLevel))
    }

    // MARK: - Replicas

    private func placed(
        _ topic: TopicCreation, defaults: TopicDefaults, limits: MetadataLimits, offline: Set<NodeID>, partitionsLeft: Int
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
        return try place(count, replicationFactor: factor, offline: offline)
    }

    /// Replicas for `count` new partitions.
    func place(_ count: Int, replicationFactor: Int, offline: Set<NodeID>) throws(OperationError) -> [[NodeID]] {
        // A single replica leads, so it goes to a node that all clients can use.
        let usable = replicationFactor == 1 ? nodesForReplicas.filter { servesAllClients($0.id) } : []
        let placement = ReplicaPlacement(usable.isEmpty ? nodesForReplicas : usable)
        guard replicationFactor <= placement.nodeCount else {
            throw OperationError(
                .invalidReplicationFactor,
                "The target replication factor of \(replicationFactor) cannot be reached: the cluster has \(placement.nodeCount) nodes that accept replicas"
            )
        }
        // Continuing from the number of partitions created so far spreads small topics as evenly as large ones.
        let first = Int(nextGroup.rawValue - RaftGroupID.firstPartition.rawValue)
        return (0..<count).map { placement.replicas(replicationFactor, position: first + $0, offline: offline) }
    }

    private func assigned(_ topic: TopicCreation) throws(OperationError) -> [[NodeID]] {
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
        for replicas in ordered { try check(replicas, count: ordered[0].count) }
        return ordered
    }

    /// Checks a manual assignment: registered nodes, no duplicates, and `count` replicas.
    /// - Parameter current: the partition's present replicas. A node that is being decommissioned may keep a replica, but gets no new one.
    func check(_ replicas: [NodeID], count: Int, current: [NodeID] = []) throws(OperationError) {
        guard !replicas.isEmpty else {
            throw OperationError(.invalidAssignment, "The manual partition assignment includes an empty replica list")
        }
        var seen: Set<NodeID> = []
        for node in replicas {
            guard nodes[node] != nil else {
                throw OperationError(
                    .invalidAssignment, "The manual partition assignment names node \(node), but no such broker is registered")
            }
            guard state(of: node) != .leaving || (current.contains(node) && replicas.count <= current.count) else {
                throw OperationError(
                    .invalidAssignment, "The manual partition assignment names node \(node), which is being decommissioned")
            }
            guard seen.insert(node).inserted else {
                throw OperationError(.invalidAssignment, "The manual partition assignment names node \(node) more than once")
            }
        }
        guard replicas.count == count else {
            throw OperationError(
                .invalidAssignment,
                "partitions are assigned to \(count) and to \(replicas.count) nodes; all partitions must have the same replication factor")
        }
    }

    // MARK: - Settings

    private func configs(of topic: TopicCreation, _ defaults: TopicDefaults, _ limits: MetadataLimits) throws(OperationError) -> [String:
        String]
    {
        var configs: [String: String] = [:]
        for change in topic.configs {
            guard let value = change.value else {
                throw OperationError(
                    .invalidConfig, "Null value not supported for topic configs: omit \(change.name) to use its default")
            }
            guard configs[change.name] == nil else { throw OperationError(.invalidRequest, "\(change.name) is set twice") }
            try Self.checkSize(ofConfig: change.name, value, limits)
            configs[change.name] = try Self.valid { () throws(ConfigProblem) in try TopicConfigs.normalized(change.name, value) }
        }
        let problem =
            TopicConfigs.problem(together: configs, in: self) ?? TopicConfigs.sharedObjectsProblem(configs, among: topics)
            ?? TopicConfigs.archiveProblem(configs, hasArchive: defaults.hasArchive, level: featureLevel) { defaults.configs[$0] }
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
