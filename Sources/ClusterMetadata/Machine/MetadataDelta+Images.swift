import Environment

extension MetadataDelta {
    /// What is different in another image, which came as a whole and not command by command. In order of topic names.
    /// Deleted topics are not named: that is no news any more.
    init(from old: MetadataImage, to new: MetadataImage) {
        let oldGroups = Set(old.topics.values.flatMap { $0.partitions.map(\.group) })
        let newGroups = Set(new.topics.values.flatMap { $0.partitions.map(\.group) })
        shardsPlaced = old.coordinators != new.coordinators
        for placement in old.coordinators { formerShardReplicas[placement.first] = placement.replicas }
        let oldReplicas = Dictionary(
            old.topics.values.flatMap { $0.partitions.map { ($0.group, $0.replicas) } }, uniquingKeysWith: { first, _ in first })
        removed = oldGroups.subtracting(newGroups).sorted()
        for name in new.topicNamesInOrder {
            guard let topic = new.topics[name] else { continue }
            for (index, record) in topic.partitions.enumerated() where oldReplicas[record.group] != record.replicas {
                let change = Created(topic: topic.id, name: name, index: Int32(index), record: record)
                if oldGroups.contains(record.group) { moved.append(change) } else { created.append(change) }
            }
            if let known = old.topic(id: topic.id), known.configs != topic.configs { topicsConfigured.insert(topic.id) }
        }
        brokersConfigured = old.brokerConfigs != new.brokerConfigs
        nodesChanged = old.nodes != new.nodes || old.featureLevel != new.featureLevel || old.security != new.security
    }
}
