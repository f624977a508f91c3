import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import Storage

/// Applies changed topic and broker configs to the open partitions of a core.
final class TopicConfigUpdater: CoreService {
    private let context: CoreContext
    private let features: PartitionFeatures

    init(_ context: CoreContext, features: PartitionFeatures) {
        self.context = context
        self.features = features
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        let changed = delta.topicsConfigured.union(grownTopics(in: delta, image)).union(reassignedTopics(in: delta, image))
        guard delta.brokersConfigured || !changed.isEmpty else { return }
        for topic in image.topics.values where delta.brokersConfigured || changed.contains(topic.id) {
            var settings = PartitionSettings(of: topic, in: image, on: context)
            let inSyncRule = InSyncRule(of: topic, in: image, context.configuration.brokerSettings(in: image))
            features.include(settings)
            for (index, partition) in topic.partitions.enumerated() {
                settings.index = Int32(index)
                settings.adopt(inSyncRule, for: partition, in: image)
                context.engine.partition(partition.group)?.configure(settings)
            }
        }
    }

    /// The topics for which a reassignment has changed how many copies a write needs.
    private func reassignedTopics(in delta: MetadataDelta, _ image: MetadataImage) -> Set<KafkaUUID> {
        let replicas = (delta.moved.map(\.record.group) + delta.arrived).compactMap(context.engine.partition)
        var changed: Set<KafkaUUID> = []
        for (name, replicas) in Dictionary(grouping: replicas, by: \.position.topic) {
            guard let topic = image.topics[name] else { continue }
            let rule = InSyncRule(of: topic, in: image, context.configuration.brokerSettings(in: image))
            let isOutdated = replicas.contains { replica in
                image.partition(name, replica.settings.index).map { rule.copies(of: $0, in: image) } != replica.settings.copiesMin
            }
            if isOutdated { changed.insert(topic.id) }
        }
        return changed
    }

    /// The topics that are published to SeaweedMQ and got more partitions. Their other partitions must learn the new count.
    private func grownTopics(in delta: MetadataDelta, _ image: MetadataImage) -> Set<KafkaUUID> {
        let new = delta.created.filter { $0.index == 0 }.map(\.topic)
        let grown = Set(delta.created.map(\.topic)).subtracting(new)
        return grown.filter { image.topic(id: $0)?.configs[TopicConfigs.seaweedmqTopic.name] != nil }
    }
}

extension PartitionSettings {
    /// The settings that all partitions of a topic share. The caller sets ``index``, and calls ``adopt(_:for:in:)``.
    init(of topic: TopicRecord, in image: MetadataImage, on context: CoreContext) {
        let settings = image.settings(of: topic, node: context.nodeID, staticConfigs: context.configuration.settings)
        let deletes = settings.cleanup.deletes
        self.init(
            retentionMilliseconds: deletes ? settings.retentionMilliseconds : nil,
            retentionBytes: deletes ? settings.retentionBytes : nil,
            segmentBytes: settings.segmentBytes, segmentMilliseconds: settings.segmentMilliseconds,
            indexIntervalBytes: settings.indexIntervalBytes,
            compaction: settings.cleanup.compacts
                ? CompactionSettings(
                    dirtyRatioMin: settings.dirtyRatioMin, lagMin: settings.compactionLagMin, lagMax: settings.compactionLagMax,
                    tombstones: settings.tombstoneMilliseconds) : nil)
        topicName = topic.name
        topicID = "\(topic.id)"
        for feature in context.features { type(of: feature).configure(&self, of: topic, settings, in: image) }
    }

    mutating func adopt(_ rule: InSyncRule, for partition: PartitionRecord, in image: MetadataImage) {
        copiesMin = rule.copies(of: partition, in: image)
        allowsOneCopy = rule.allowsOneCopy
    }
}
