package import Environment
package import KafkaProtocol

/// What a batch of commands changed. The cores use it to open, close and reconfigure their replicas.
package struct MetadataDelta: Sendable {
    package struct Created: Sendable {
        package var topic: KafkaUUID
        package var name: String
        package var index: Int32
        package var record: PartitionRecord
    }

    package var created: [Created] = []
    package var removed: [RaftGroupID] = []
    /// Partitions whose target replicas changed.
    package var moved: [Created] = []
    /// Partitions whose reassignment ended.
    package var arrived: [RaftGroupID] = []
    /// Whether ``MetadataImage/loneVoters`` has new grants.
    package var hasNewGrants = false
    /// Whether healing has begun or ended for some partitions: see ``PlacementState/homes``.
    package var homesChanged = false
    /// The names of the topics that these commands deleted.
    package var topicsDeleted: [String] = []
    /// The same topics, as they were.
    package var deletedRecords: [TopicRecord] = []
    package var shardsPlaced = false
    /// The previous replicas of each coordinator's shards, by the id of its first Raft group. New shards have no entry.
    package var formerShardReplicas: [RaftGroupID: [NodeID]] = [:]
    /// Topics whose settings changed.
    package var topicsConfigured: Set<KafkaUUID> = []
    /// Broker settings changed, so the effective settings of any topic may have changed.
    package var brokersConfigured = false
    /// A node was added, removed or changed its registration, or the feature level was raised.
    package var nodesChanged = false
    /// Topics whose mirror state or link changed. They are in ``topicsConfigured`` too.
    package var topicsMirrored: Set<KafkaUUID> = []
    /// A link was created, changed or deleted.
    package var linksChanged = false

    package init() {}

    package var isEmpty: Bool {
        created.isEmpty && removed.isEmpty && topicsDeleted.isEmpty && topicsConfigured.isEmpty && !brokersConfigured && !nodesChanged
            && !shardsPlaced && moved.isEmpty && !homesChanged && !linksChanged && arrived.isEmpty && !hasNewGrants
    }

    /// Notes what `command` will change in `image`, before it is replayed.
    mutating func note(_ command: MetadataCommand, before image: MetadataImage) {
        switch command {
        case .placement(.setHomes): homesChanged = true
        case .endMoves(let groups): arrived += groups
        case .grantLoneVoters: hasNewGrants = true
        case .formCluster, .allocateProducerIDs, .setGroupConfigs, .setCredential, .addRules, .removeRules, .setQuotas,
            .setToken, .noteUncleanElection, .placement:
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
            deletedRecords.append(topic)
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
        case .mirror(let change): note(change, before: image)
        }
    }

    private mutating func note(_ change: MirrorChange, before image: MetadataImage) {
        switch change {
        case .setLink(let link): noteLink(link.name, in: image)
        case .deleteLink(let name): noteLink(name, in: image)
        case .setTopics(let topics): noteMirrored(topics.map(\.id))
        case .placeGroups, .own, .forgetDeletedTopics: break
        case .replacePartition:
            guard let (topic, index, old, new) = change.replacement(in: image) else { return }
            removed.append(old)
            created.removeAll { $0.record.group == old }
            moved.removeAll { $0.record.group == old }
            note([new], of: topic, from: index)
            noteMirrored([topic.id])
        }
    }

    private mutating func noteLink(_ name: String, in image: MetadataImage) {
        linksChanged = true
        noteMirrored(LinkedTopic.all(of: name, in: image).map(\.record.id))
    }

    mutating func noteMirrored(_ topics: [KafkaUUID]) {
        topicsMirrored.formUnion(topics)
        topicsConfigured.formUnion(topics)
    }

    private mutating func note(_ partitions: [PartitionRecord], of topic: TopicRecord, from first: Int) {
        for (position, record) in partitions.enumerated() {
            created.append(Created(topic: topic.id, name: topic.name, index: Int32(first + position), record: record))
        }
    }
}
