package import Environment
package import KafkaProtocol

/// A request to create a topic.
package struct TopicCreation: Sendable {
    package var name: String
    /// The caller generates the id, so that the decision needs no random numbers.
    package var id: KafkaUUID
    /// -1: the cluster's default.
    package var partitions: Int32
    /// -1: the cluster's default.
    package var replicationFactor: Int16
    /// Empty: placed by ``ReplicaPlacement``.
    package var assignments: [ManualAssignment]
    package var configs: [ConfigUpdate]

    package init(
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
package struct ManualAssignment: Hashable, Sendable {
    package var partition: Int32
    package var replicas: [NodeID]

    package init(partition: Int32, replicas: [NodeID]) {
        self.partition = partition
        self.replicas = replicas
    }
}

/// The values for a new topic whose request does not specify them.
package struct TopicDefaults: Hashable, Sendable {
    /// `num.partitions`
    package var partitions: Int32
    /// `default.replication.factor`
    package var replicationFactor: Int16
    /// Whether the deciding node has tiered storage.
    package var hasArchive = false
    /// Whether ``replicationFactor`` would be higher in a larger cluster.
    var isLimitedByNodes = false
    /// The defaults of the settings that the validation of tiered storage reads.
    var configs: [String: String] = [:]

    package init(partitions: Int32, replicationFactor: Int16) {
        self.partitions = partitions
        self.replicationFactor = replicationFactor
    }
}
