public import Environment
public import KafkaProtocol

/// What a batch of commands changed. The cores use it to open, close and reconfigure their replicas.
public struct MetadataDelta: Sendable {
    public struct Created: Sendable {
        public var topic: KafkaUUID
        public var name: String
        public var index: Int32
        public var record: PartitionRecord
    }

    public var created: [Created] = []
    public var removed: [RaftGroupID] = []
    /// Partitions whose target replicas changed.
    public var moved: [Created] = []
    /// The names of the topics that these commands deleted.
    public var topicsDeleted: [String] = []
    public var shardsPlaced = false
    /// The previous replicas of each coordinator's shards, by the id of its first Raft group. New shards have no entry.
    public var formerShardReplicas: [RaftGroupID: [NodeID]] = [:]
    /// Topics whose settings changed.
    public var topicsConfigured: Set<KafkaUUID> = []
    /// Broker settings changed, so the effective settings of any topic may have changed.
    public var brokersConfigured = false
    /// A node was added, removed or changed its registration, or the feature level was raised.
    public var nodesChanged = false

    public init() {}

    public var isEmpty: Bool {
        created.isEmpty && removed.isEmpty && topicsDeleted.isEmpty && topicsConfigured.isEmpty && !brokersConfigured && !nodesChanged
            && !shardsPlaced && moved.isEmpty
    }

    /// Notes what `command` will change in `image`, before it is replayed.
    mutating func note(_ command: MetadataCommand, before image: MetadataImage) {
        switch command {
        case .formCluster, .allocateProducerIDs, .setGroupConfigs, .endMoves, .setCredential, .addRules, .removeRules, .setQuotas,
            .setToken:
            break
        case .registerNode, .registerSecurity, .unregisterNode, .raiseFeatureLevel: nodesChanged = true
        case .placeShards(let placement):
            guard image.shards != placement else { return }
            shardsPlaced = true
            formerShardReplicas[placement.first] = image.shards?.replicas
        case .placeTransactionShards(let placement):
            shardsPlaced = true
            formerShardReplicas[placement.first] = image.transactionShards?.replicas
        case .createTopic(let topic):
            guard image.topics[topic.name] == nil, image.topicNames[topic.id] == nil else { return }
            note(topic.partitions, of: topic, from: 0)
        case .deleteTopic(let id):
            guard let topic = image.topic(id: id) else { return }
            removed += topic.partitions.map(\.group)
            topicsDeleted.append(topic.name)
            created.removeAll { $0.topic == id }
            moved.removeAll { $0.topic == id }
        case .addPartitions(let id, let partitions):
            guard let topic = image.topic(id: id) else { return }
            note(partitions, of: topic, from: topic.partitions.count)
        case .moveReplicas(let id, let moves):
            guard let topic = image.topic(id: id) else { return }
            for move in moves where topic.partitions.indices.contains(Int(move.partition)) {
                let record = PartitionRecord(group: topic.partitions[Int(move.partition)].group, replicas: move.replicas)
                moved.append(Created(topic: id, name: topic.name, index: move.partition, record: record))
            }
        case .setTopicConfigs(let id, _): topicsConfigured.insert(id)
        case .setBrokerConfigs: brokersConfigured = true
        }
    }

    private mutating func note(_ partitions: [PartitionRecord], of topic: TopicRecord, from first: Int) {
        for (position, record) in partitions.enumerated() {
            created.append(Created(topic: topic.id, name: topic.name, index: Int32(first + position), record: record))
        }
    }
}
