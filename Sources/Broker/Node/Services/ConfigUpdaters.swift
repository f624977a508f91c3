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
        let changed = delta.topicsConfigured.union(grownTopics(in: delta, image))
        guard delta.brokersConfigured || !changed.isEmpty else { return }
        for topic in image.topics.values where delta.brokersConfigured || changed.contains(topic.id) {
            var settings = PartitionSettings(of: topic, in: image, on: context)
            features.include(settings)
            for (index, partition) in topic.partitions.enumerated() {
                settings.index = Int32(index)
                context.engine.partition(partition.group)?.configure(settings)
            }
        }
    }

    /// The topics that are published to SeaweedMQ and got more partitions. Their other partitions must learn the new count.
    private func grownTopics(in delta: MetadataDelta, _ image: MetadataImage) -> Set<KafkaUUID> {
        let new = delta.created.filter { $0.index == 0 }.map(\.topic)
        let grown = Set(delta.created.map(\.topic)).subtracting(new)
        return grown.filter { image.topic(id: $0)?.configs[TopicConfigs.seaweedmqTopic.name] != nil }
    }
}

extension PartitionSettings {
    /// The settings that all partitions of a topic share. The caller sets ``index``.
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
}
