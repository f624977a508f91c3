import Environment
import KafkaProtocol
import Placement

extension MetadataImage {
    /// Applies a committed command. It never fails: a command that no longer applies, for example to a deleted topic, changes nothing.
    package mutating func replay(_ command: MetadataCommand) {
        version += 1
        switch command {
        case .formCluster(let id): if clusterID == .zero { clusterID = id }
        case .registerNode(let node):
            if directories[node.id]?.last?.directory != node.directory {
                directories[node.id, default: []].append(DirectoryRecord(directory: node.directory, since: nextGroup))
            }
            placement.replayRegistration(of: node, in: self)
            nodes[node.id] = node
        case .registerSecurity(let node, let settings):
            replayRegistration(of: settings, on: node)
            aclsVersion = version
        case .raiseFeatureLevel(let level):
            if featureLevel < .loneVoters, level >= .loneVoters {
                loneVoters = LoneVoters(firstPartition: nextGroup, firstKnown: nextGroup)
            }
            featureLevel = max(featureLevel, level)
        case .unregisterNode(let id):
            // The node's settings stay, because `node.state=leaving` prevents it from registering again.
            nodes[id] = nil
            placement.replayRemoval(of: id, in: self)
            replaySecurityRemoval(of: id)
            aclsVersion = version
        case .placeShards(let placement):
            guard shards == nil || shards?.count == placement.count else { return }
            noteLeft(shards, for: placement)
            shards = placement
        case .placeTransactionShards(var placement):
            if let known = transactionShards { placement.founders = known.founders }
            guard transactionShards == nil || transactionShards?.count == placement.count else { return }
            noteLeft(transactionShards, for: placement)
            transactionShards = placement
        case .createTopic(let topic): insert(topic)
        case .deleteTopic(let id): remove(id)
        case .addPartitions(let id, let partitions): extend(id, with: partitions)
        case .moveReplicas(let id, let moves): move(moves, of: id)
        case .endMoves(let groups):
            for group in groups { moves[group] = nil }
        case .setTopicConfigs(let id, let changes):
            guard let name = topicNames[id], var topic = topics[name] else { return }
            Self.apply(changes, to: &topic.configs)
            topics[name] = topic
        case .setBrokerConfigs(let node, let changes):
            var configs = brokerConfigs[node] ?? [:]
            Self.apply(changes, to: &configs)
            brokerConfigs[node] = configs.isEmpty ? nil : configs
        case .setGroupConfigs(let group, let changes):
            var configs = groupConfigs[group] ?? [:]
            Self.apply(changes, to: &configs)
            setConfigs(configs, ofGroup: group)
        case .setCredential(let user, let mechanism, let credential):
            if featureLevel >= FeatureLevel.nodeSecurity { security.hasHadUsers = true }
            users[user, default: [:]][mechanism] = credential
            if users[user]?.isEmpty ?? false { users[user] = nil }
        case .addRules(let added):
            for rule in added { acls.insert(rule) }
            aclsVersion = version
        case .removeRules(let removed):
            for rule in removed { acls.remove(rule) }
            aclsVersion = version
        case .setQuotas(let entity, let changes):
            for (quota, value) in changes { quotas[entity][quota] = value }
            quotasVersion = version
        case .setToken(let id, let token): tokens[id] = token
        case .mirror(let change): change.replay(on: &self)
        case .placement(let change): placement.replay(change)
        case .noteUncleanElection:
            hasHadUncleanElection = true
            if featureLevel >= .loneVoters { loneVoters.replayUncleanElection(next: nextGroup) }
        case .grantLoneVoters(let grants):
            for (group, grant) in grants { loneVoters.grants[group] = grant }
        case .allocateProducerIDs(_, let next): nextProducerID = max(nextProducerID, next)
        }
    }

    private mutating func noteLeft(_ former: ShardPlacement?, for placement: ShardPlacement) {
        // Checkpoints at lower levels lack this field, so a node that started from one would diverge from the others.
        guard featureLevel >= FeatureLevel.users else { return }
        let left = (former?.replicas ?? []).filter { !placement.replicas.contains($0) }
        if !left.isEmpty { coordinatorsLeft[placement.first, default: []].formUnion(left) }
    }

    private mutating func insert(_ topic: TopicRecord) {
        guard topics[topic.name] == nil, topicNames[topic.id] == nil else { return }
        topics[topic.name] = topic
        topicNames[topic.id] = topic.name
        collisions[TopicName.collisionKey(topic.name), default: 0] += 1
        count(topic.partitions)
    }

    private mutating func remove(_ id: KafkaUUID) {
        guard let name = topicNames.removeValue(forKey: id), let topic = topics.remove(name) else { return }
        mirrors.replayDeletion(of: topic)
        let key = TopicName.collisionKey(name)
        let left = collisions[key, default: 1] - 1
        collisions[key] = left == 0 ? nil : left
        partitionCount -= topic.partitions.count
        for partition in topic.partitions { forget(partition) }
    }

    mutating func forget(_ partition: PartitionRecord) {
        firstReplicas[partition.group] = nil
        moves[partition.group] = nil
        placement.manual[partition.group] = nil
        placement.growing.remove(partition.group)
        loneVoters.grants[partition.group] = nil
        placement.replayMove(of: partition, to: [])
    }

    private mutating func extend(_ id: KafkaUUID, with partitions: [PartitionRecord]) {
        guard let name = topicNames[id], var topic = topics[name] else { return }
        topic.partitions += partitions
        topics[name] = topic
        count(partitions)
    }

    private mutating func move(_ wanted: [ReplicaMove], of id: KafkaUUID) {
        guard let name = topicNames[id], var topic = topics[name] else { return }
        for move in wanted where topic.partitions.indices.contains(Int(move.partition)) {
            let partition = topic.partitions[Int(move.partition)]
            if firstReplicas[partition.group] == nil { firstReplicas[partition.group] = partition.replicas }
            if moves[partition.group] == nil { moves[partition.group] = partition.replicas }
            topic.partitions[Int(move.partition)].replicas = move.replicas
            placement.replayMove(of: partition, to: move.replicas)
        }
        topics[name] = topic
    }

    private mutating func count(_ partitions: [PartitionRecord]) {
        partitionCount += partitions.count
        for partition in partitions {
            nextGroup = max(nextGroup, RaftGroupID(partition.group.rawValue + 1))
            placement.totals.add(partition.replicas)
        }
    }

    private static func apply(_ changes: [ConfigUpdate], to configs: inout [String: String]) {
        for change in changes { configs[change.name] = change.value }
    }
}
