import KafkaMessages

extension GroupDescription {
    /// A task of a streams group (KIP-1071): one partition of a subtopology's source topics. Kafka Streams prints it as `0_1`.
    public struct TaskID: Hashable, Comparable, Sendable, CustomStringConvertible {
        public var subtopology: String
        public var partition: Int32

        public var description: String { "\(subtopology)_\(partition)" }

        /// Subtopology ids are numbers in practice, so shorter ones come first.
        public static func < (one: Self, other: Self) -> Bool {
            (one.subtopology.utf8.count, one.subtopology, one.partition) < (
                other.subtopology.utf8.count, other.subtopology, other.partition
            )
        }
    }

    /// A member's tasks by role, each list sorted. Only active tasks consume partitions; the others keep a copy of the state.
    public struct Tasks: Equatable, Sendable {
        public var active: [TaskID]
        public var standby: [TaskID]
        public var warmup: [TaskID]
    }

    /// What only the members of a streams group have.
    public struct StreamsDetails: Sendable {
        /// The application instance. Each of its stream threads is a member.
        public var process: String
        /// The `application.server` for interactive queries, as `host:port`.
        public var endpoint: String?
        public var tasks: Tasks
        /// The tasks that the coordinator wants the member to have.
        public var target: Tasks
    }

    /// The topics of a streams group's application.
    public struct Topology: Sendable {
        public struct Subtopology: Sendable, Encodable {
            public var id: String
            public var sourceTopics: [String]
            public var repartitionSourceTopics: [String]
            public var repartitionSinkTopics: [String]
            public var changelogTopics: [String]

            /// The topics that its tasks consume.
            public var consumedTopics: [String] { sourceTopics + repartitionSourceTopics }
        }

        public var subtopologies: [Subtopology]
        /// The number of partitions of each topic that exists.
        public var partitionCounts: [String: Int]

        /// The repartition and changelog topics, sorted. A source topic that also serves as a changelog is not among them.
        public var internalTopics: [String] {
            let named = Set(subtopologies.flatMap { $0.repartitionSourceTopics + $0.changelogTopics })
            return named.subtracting(subtopologies.flatMap(\.sourceTopics)).sorted()
        }
    }

    /// - Parameter partitionCounts: the number of partitions of the existing topics, of this group and perhaps of others.
    init(_ group: StreamsGroupDescribeResponse.Group, partitionCounts: [String: Int], coordinator: Int32) {
        self.init(missing: group.groupId, coordinator: coordinator)
        state = group.state
        type = "streams"
        protocolType = "streams"
        generation = group.epoch
        assignmentEpoch = group.assignmentEpoch
        let subtopologies = (group.topology?.subtopologies ?? []).map { described in
            Topology.Subtopology(
                id: described.subtopologyId, sourceTopics: described.sourceTopics,
                repartitionSourceTopics: described.repartitionSourceTopics.map(\.topic),
                repartitionSinkTopics: described.repartitionSinkTopics, changelogTopics: described.stateChangelogTopics.map(\.topic))
        }
        var counts: [String: Int] = [:]
        for topic in group.topics { counts[topic] = partitionCounts[topic] }
        topology = Topology(subtopologies: subtopologies, partitionCounts: counts)
        let consumed = Dictionary(subtopologies.map { ($0.id, $0.consumedTopics) }) { first, _ in first }
        // A subtopology has as many tasks as its largest source topic has partitions, so a task may have no partition of a smaller one.
        func partitions(of tasks: Tasks) -> [TopicPartition] {
            tasks.active.flatMap { task in
                (consumed[task.subtopology] ?? []).filter { Int(task.partition) < counts[$0] ?? 0 }.map {
                    TopicPartition($0, task.partition)
                }
            }.sorted()
        }
        let topics = Set(subtopologies.flatMap(\.consumedTopics)).sorted()
        members = group.members.map { described in
            let details = StreamsDetails(
                process: described.processId, endpoint: described.userEndpoint.map { "\($0.host):\($0.port)" },
                tasks: Tasks(described.assignment), target: Tasks(described.targetAssignment))
            var member = Member(
                id: described.memberId, instanceID: described.instanceId, clientID: described.clientId, host: described.clientHost,
                topics: topics, assigned: partitions(of: details.tasks))
            member.target = partitions(of: details.target)
            member.epoch = described.memberEpoch
            member.rack = described.rackId
            member.type = "streams"
            member.streams = details
            return member
        }.sorted { $0.id < $1.id }
    }
}

extension GroupDescription.Tasks {
    fileprivate init(_ assignment: StreamsGroupDescribeResponse.StreamsAssignment) {
        func tasks(_ lists: [StreamsGroupDescribeResponse.TaskIDs]) -> [GroupDescription.TaskID] {
            lists.flatMap { list in list.partitions.map { GroupDescription.TaskID(subtopology: list.subtopologyId, partition: $0) } }
                .sorted()
        }
        self.init(active: tasks(assignment.activeTasks), standby: tasks(assignment.standbyTasks), warmup: tasks(assignment.warmupTasks))
    }
}

extension StreamsGroupDescribeResponse.Group {
    /// The source, repartition and changelog topics, with repetitions.
    var topics: [String] {
        (topology?.subtopologies ?? []).flatMap { $0.sourceTopics + ($0.repartitionSourceTopics + $0.stateChangelogTopics).map(\.topic) }
    }
}
