public import Environment
public import KafkaProtocol

/// A request to create a topic.
public struct TopicCreation: Sendable {
    public var name: String
    /// The caller generates the id, so that the decision needs no random numbers.
    public var id: KafkaUUID
    /// -1: the cluster's default.
    public var partitions: Int32
    /// -1: the cluster's default.
    public var replicationFactor: Int16
    /// Empty: placed by ``ReplicaPlacement``.
    public var assignments: [ManualAssignment]
    public var configs: [ConfigUpdate]

    public init(
        name: String, id: KafkaUUID, partitions: Int32 = -1, replicationFactor: Int16 = -1, assignments: [ManualAssignment] = [],
        configs: [ConfigUpdate] = []
    ) {
        self.name = name
        self.id = id
        self.partitions = partitions
        self.replicationFactor = replicationFactor
        self.assignments = assignments
        self.configs = configs
    }
}

/// A manual assignment of a partition's replicas. The first is the preferred leader.
public struct ManualAssignment: Hashable, Sendable {
    public var partition: Int32
    public var replicas: [NodeID]

    public init(partition: Int32, replicas: [NodeID]) {
        self.partition = partition
        self.replicas = replicas
    }
}

/// The values for a new topic whose request does not specify them.
public struct TopicDefaults: Hashable, Sendable {
    /// `num.partitions`
    public var partitions: Int32
    /// `default.replication.factor`
    public var replicationFactor: Int16
    /// Whether the deciding node has tiered storage.
    public var hasArchive = false
    /// The defaults of the settings that the validation of tiered storage reads.
    var configs: [String: String] = [:]

    public init(partitions: Int32, replicationFactor: Int16) {
        self.partitions = partitions
        self.replicationFactor = replicationFactor
    }
}
