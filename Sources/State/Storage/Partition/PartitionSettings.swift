package import ArchiveFormat
import Environment
import KafkaProtocol

/// The topic settings that a partition applies itself.
package struct PartitionSettings: Sendable {
    /// Whose objects the partition has in the archive. It stays the same if the topic disables tiered storage.
    package enum Objects: Sendable {
        case own
        /// An earlier cluster's, which become its own when it has been restored.
        case adopted
        /// Another topic's, which it only reads.
        case borrowed
    }

    /// nil for no time limit.
    package var retentionMilliseconds: Int64?
    /// nil for no size limit.
    package var retentionBytes: Int64?
    package var segmentBytes: Int64
    package var segmentMilliseconds: Int64
    package var indexIntervalBytes: Int
    /// nil: the topic is not compacted.
    package var compaction: CompactionSettings?
    /// nil if the topic does not use tiered storage.
    package var archive: ArchiveSettings?
    /// The partition's topic and number, which also locate its objects in the archive.
    package var place = ArchivePlace(topic: "", topicID: "", partition: 0)
    package var objects = Objects.own
    /// False for a dead-letter topic, which must recognize a batch that its source sends again after an outage of any length.
    package var expiresProducers = true
    /// What leaders of lower epochs have archived may belong to a copy that a mirror has discarded.
    package var copyEpochMin: Int32 = 0
    /// Set if the topic was restored under another name than ``place`` has.
    package var newName: String?
    /// Empty, and without memory of its own, for a topic that uses no feature.
    package var features: [SectionSlot: any FeatureSettings] = [:]

    package var topicName: String { newName ?? place.topic }

    /// How long a segment stays active. `max.compaction.lag.ms` caps it, because the active segment is never compacted.
    package var segmentTime: Duration { .milliseconds(min(segmentMilliseconds, compaction?.lagMax ?? .max)) }

    package init(
        retentionMilliseconds: Int64?, retentionBytes: Int64?, segmentBytes: Int64, segmentMilliseconds: Int64,
        indexIntervalBytes: Int = TopicSettingDefaults.indexIntervalBytes, compaction: CompactionSettings? = nil
    ) {
        self.retentionMilliseconds = retentionMilliseconds
        self.retentionBytes = retentionBytes
        self.segmentBytes = segmentBytes
        self.segmentMilliseconds = segmentMilliseconds
        self.indexIntervalBytes = indexIntervalBytes
        self.compaction = compaction
    }
}

/// A feature's part of ``PartitionSettings``.
package protocol FeatureSettings: Sendable {
    /// Whether the feature's service must visit the partition in its turns.
    var needsTurns: Bool { get }
}
