import Environment
import KafkaProtocol

/// The topic settings that a partition applies itself.
package struct PartitionSettings: Sendable {
    package var topicName = ""
    /// In Kafka's text form.
    package var topicID = ""
    /// The partition's number in its topic.
    package var index: Int32 = 0
    /// `min.insync.replicas`, up to the number of replicas.
    package var copiesMin = 1
    /// Whether one of two replicas may continue without the other.
    package var allowsOneCopy = false
    /// nil for no time limit.
    package var retentionMilliseconds: Int64?
    /// nil for no size limit.
    package var retentionBytes: Int64?
    package var segmentBytes: Int64
    package var segmentMilliseconds: Int64
    package var indexIntervalBytes: Int
    /// nil: the topic is not compacted.
    package var compaction: CompactionSettings?
    /// Whether the topic has enabled the archive.
    package var isArchived = false
    /// False for a dead-letter topic, which must recognize a batch that its source sends again after an outage of any length.
    package var expiresProducers = true
    /// What leaders of lower epochs have put in the archive may belong to a copy that a mirror has discarded.
    package var copyEpochMin: Int32 = 0
    /// Empty, and without memory of its own, for a topic that uses no feature.
    package var features: [SectionSlot: any FeatureSettings] = [:]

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
