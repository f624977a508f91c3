import Environment
import HashTreeCollections

extension MetadataDelta {
    /// The difference between two images, for a snapshot that replaces the image as a whole. Partitions are in order of topic name.
    /// `topicsDeleted` stays empty, because the deletions may be long past.
    init(from old: MetadataImage, to new: MetadataImage) {
        let oldGroups = Set(old.topics.values.flatMap { $0.partitions.map(\.group) })
        let newGroups = Set(new.topics.values.flatMap { $0.partitions.map(\.group) })
        shardsPlaced = old.coordinators != new.coordinators
        for placement in old.coordinators { formerShardReplicas[placement.first] = placement.replicas }
        let oldReplicas = Dictionary(
            old.topics.values.flatMap { $0.partitions.map { ($0.group, $0.replicas) } }, uniquingKeysWith: { first, _ in first })
        removed = oldGroups.subtracting(newGroups).sorted()
        deletedRecords = old.topicNamesInOrder.compactMap { old.topics[$0] }.filter { new.topic(id: $0.id) == nil }
        for name in new.topicNamesInOrder {
            guard let topic = new.topics[name] else { continue }
            for (index, record) in topic.partitions.enumerated() where oldReplicas[record.group] != record.replicas {
                let change = Created(topic: topic.id, name: name, index: Int32(index), record: record)
                if oldGroups.contains(record.group) { moved.append(change) } else { created.append(change) }
            }
            if let known = old.topic(id: topic.id), known.configs != topic.configs { topicsConfigured.insert(topic.id) }
        }
        arrived = old.moves.keys.filter { new.moves[$0] == nil }.sorted()
        hasNewGrants = old.loneVoters.grants != new.loneVoters.grants
        homesChanged = old.placement.homes != new.placement.homes
        linksChanged = old.mirrors.links != new.mirrors.links
        noteMirrored(new.mirrors.contents.topics.compactMap { linksChanged || old.mirrors[$0.key] != $0.value ? $0.key : nil })
        brokersConfigured = old.brokerConfigs != new.brokerConfigs
        nodesChanged = old.nodes != new.nodes || old.featureLevel != new.featureLevel || old.security != new.security
    }
}
