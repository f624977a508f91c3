import Environment
import KafkaProtocol

// The table of topic settings: keys for those that have an effect, and plain definitions for those that are only stored.

extension TopicConfigs {
    /// `.ofNode` keeps it when AlterConfigs replaces all of a topic's settings: such a client does not know this one.
    package static let archiveOrigin = key(
        "archive.origin", .string, "", .any, broker: nil, update: .ofNode, isListedOnlyWhenSet: true,
        "The topic of an earlier cluster whose archived records this topic was restored from. Set by `martlet archive restore`.")
    package static let cleanupPolicy = key(
        "cleanup.policy", .list, "delete", .listOf(["compact", "delete"]), broker: "log.cleanup.policy",
        "What happens to old records: delete removes segments that exceed retention, and compact keeps the newest record of each key. Both may be given. An empty list keeps all records."
    )
    package static let compressionGzipLevel = key(
        "compression.gzip.level", .int, "-1", .either(-1, orWithin: 1, 9), broker: "compression.gzip.level",
        "The compression level when compression.type is gzip. -1 is the codec's default.")
    package static let compressionLz4Level = key(
        "compression.lz4.level", .int, "9", .within(1, 17), broker: "compression.lz4.level",
        "The compression level when compression.type is lz4.")
    package static let compressionType = key(
        "compression.type", .string, "producer", .oneOf(["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"]),
        broker: "compression.type", "How record batches are compressed on disk. The value producer keeps the codec that the producer chose."
    )
    package static let compressionZstdLevel = key(
        "compression.zstd.level", .int, "3", .within(-131_072, 22), broker: "compression.zstd.level",
        "The compression level when compression.type is zstd.")
    static let keySchemaValidation = key(
        "confluent.key.schema.validation", .boolean, "false", .any, broker: nil, isListedOnlyWhenSet: true,
        "Reject records whose key has no schema id of its subject in the built-in schema registry. Null keys are accepted.")
    static let keySubjectStrategy = key(
        "confluent.key.subject.name.strategy", .string, SchemaValidation.Strategy.topicName.rawValue,
        .oneOf(SchemaValidation.Strategy.allCases.map(\.rawValue)), broker: nil, isListedOnlyWhenSet: true,
        "How schema validation names the subject of a key.")
    static let valueSchemaValidation = key(
        "confluent.value.schema.validation", .boolean, "false", .any, broker: nil, isListedOnlyWhenSet: true,
        "Reject records whose value has no schema id of its subject in the built-in schema registry. Null values are accepted.")
    static let valueSubjectStrategy = key(
        "confluent.value.subject.name.strategy", .string, SchemaValidation.Strategy.topicName.rawValue,
        .oneOf(SchemaValidation.Strategy.allCases.map(\.rawValue)), broker: nil, isListedOnlyWhenSet: true,
        "How schema validation names the subject of a value.")
    static let payloadSchemaValidation = key(
        "schema.validation.payload", .boolean, "false", .any, broker: nil, isListedOnlyWhenSet: true,
        "Schema validation also decodes each key or value that it checks, and rejects those that do not match their schema.")
    package static let deleteRetentionMilliseconds = key(
        "delete.retention.ms", .long, "86400000", .atLeast(0), broker: "log.cleaner.delete.retention.ms",
        "How long compaction keeps a tombstone (a record without a value, which deletes its key). A consumer must read the topic within this time to see every deletion."
    )
    /// `.ofNode` for the same reason as ``archiveOrigin``.
    package static let deletionProtectionEnable = key(
        "deletion.protection.enable", .boolean, "false", .any, broker: nil, update: .ofNode, isListedOnlyWhenSet: true,
        "Reject requests that delete this topic or its records, also from super users. Retention and compaction still apply.")
    package static let followerThrottledReplicas = key(
        "follower.replication.throttled.replicas", .list, "", .throttledReplicas, broker: nil,
        "The replicas that catch up at no more than their node's follower.replication.throttled.rate.")
    package static let leaderThrottledReplicas = key(
        "leader.replication.throttled.replicas", .list, "", .throttledReplicas, broker: nil,
        "The replicas from which others catch up at no more than their node's leader.replication.throttled.rate.")
    package static let indexIntervalBytes = key(
        "index.interval.bytes", .int, "\(TopicSettingDefaults.indexIntervalBytes)", .atLeast(0), broker: "log.index.interval.bytes",
        "Bytes of records between two entries of a segment's offset index.")
    package static let localRetentionBytes = key(
        "local.retention.bytes", .long, "-2", .atLeast(-2), broker: "log.local.retention.bytes",
        "With tiered storage, the bytes of a partition that also stay on the nodes' disks. -2: use retention.bytes.")
    package static let localRetentionMilliseconds = key(
        "local.retention.ms", .long, "-2", .atLeast(-2), broker: "log.local.retention.ms",
        "With tiered storage, how long records also stay on the nodes' disks. -2: use retention.ms.")
    package static let maxCompactionLagMilliseconds = key(
        "max.compaction.lag.ms", .long, longest, .atLeast(1), broker: "log.cleaner.max.compaction.lag.ms",
        "The maximum time that a record may wait for compaction.")
    package static let maxDecompressedMessageBytes = key(
        "max.decompressed.message.bytes", .int, "\(TopicSettingDefaults.maxDecompressedMessageBytes)",
        .within(0, Int64(TopicSettingDefaults.maxDecompressedMessageBytes)), broker: "max.decompressed.message.bytes",
        isListedOnlyWhenSet: true,
        "The maximum size of a record in a compressed batch after decompression, in bytes. A batch with a larger record is rejected (INVALID_RECORD)."
    )
    package static let maxMessageBytes = key(
        "max.message.bytes", .int, "\(TopicSettingDefaults.maxMessageBytes)", .atLeast(0), broker: "message.max.bytes",
        "The maximum size of a produced record batch, in bytes.")
    package static let messageTimestampAfterMaxMilliseconds = key(
        "message.timestamp.after.max.ms", .long, "\(TopicSettingDefaults.timestampAfterMaxMilliseconds)", .atLeast(0),
        broker: "log.message.timestamp.after.max.ms",
        "How much later than the node's clock a record's timestamp may be.")
    package static let messageTimestampBeforeMaxMilliseconds = key(
        "message.timestamp.before.max.ms", .long, "\(TopicSettingDefaults.timestampBeforeMaxMilliseconds)", .atLeast(0),
        broker: "log.message.timestamp.before.max.ms",
        "How much earlier than the node's clock a record's timestamp may be.")
    package static let messageTimestampType = key(
        "message.timestamp.type", .string, "CreateTime", .oneOf(["CreateTime", "LogAppendTime"]), broker: "log.message.timestamp.type",
        "Whether a record's timestamp is the producer's create time or the log append time.")
    package static let minCleanableDirtyRatio = key(
        "min.cleanable.dirty.ratio", .double, "0.5", .fraction, broker: "log.cleaner.min.cleanable.ratio",
        "The fraction of a log that must be uncompacted before the log is compacted again.")
    package static let minCompactionLagMilliseconds = key(
        "min.compaction.lag.ms", .long, "0", .atLeast(0), broker: "log.cleaner.min.compaction.lag.ms",
        "The minimum time that a record stays uncompacted.")
    package static let minInSyncReplicas = key(
        "min.insync.replicas", .int, "1", .atLeast(1), broker: "min.insync.replicas",
        "How many replicas must have synced a record before acks=all acknowledges it, up to the replication factor. Three or more replicas always need a majority. With two replicas, 1 lets either continue alone."
    )
    package static let remoteLogCopyDisable = key(
        "remote.log.copy.disable", .boolean, "false", .any, broker: nil,
        "Whether uploads of this topic to the archive are stopped. Records that are already archived stay readable.")
    package static let remoteLogDeleteOnDisable = key(
        "remote.log.delete.on.disable", .boolean, "false", .any, broker: nil,
        "Must be true to disable remote.storage.enable. The topic's records that exist only in the archive are then deleted.")
    package static let remoteStorageEnable = key(
        "remote.storage.enable", .boolean, "false", .any, broker: nil,
        "Whether the topic uses tiered storage (KIP-405): its records are copied to the archive, an S3-compatible object store.")
    package static let retentionBytes = key(
        "retention.bytes", .long, "-1", .atLeast(-1), broker: "log.retention.bytes",
        "The size of a partition, in bytes, above which its oldest segments are deleted. -1: no limit.")
    package static let retentionMilliseconds = key(
        "retention.ms", .long, "\(TopicSettingDefaults.retentionHours * hour)", .atLeast(-1), broker: "log.retention.ms",
        coarser: [(BrokerConfigs.logRetentionMinutes.name, 60000), (BrokerConfigs.logRetentionHours.name, hour)],
        "The time after which a segment is deleted, counted from its newest record. -1: never.")
    package static let deadLetterGroupEnable = key(
        "errors.deadletterqueue.group.enable", .boolean, "false", .any, broker: nil, isListedOnlyWhenSet: true,
        "Whether share groups may write their dead letters to this topic.")
    static let seaweedmqFormat = key(
        "seaweedmq.format", .string, "raw", .oneOf(PublishingFormat.allCases.map(\.rawValue)), broker: nil, isListedOnlyWhenSet: true,
        "What SeaweedMQ gets of a record: its value, an envelope with all its parts, or the envelope and the columns of its schema. "
            + "Unless it is set, a new seaweedmq.topic outside the namespace kafka sets it to envelope.")
    package static let seaweedmqOffsetsEnable = key(
        "seaweedmq.offsets.enable", .boolean, "false", .any, broker: nil, isListedOnlyWhenSet: true,
        "Whether the committed offsets of consumer groups are copied to SeaweedFS's Kafka gateway. It needs the namespace kafka.")
    package static let seaweedmqOwner = key(
        "seaweedmq.owner", .string, "", .any, broker: nil, isListedOnlyWhenSet: true,
        "The user whose ACLs apply to publishing. The server sets it to the user who sets seaweedmq.topic.")
    package static let seaweedmqReset = key(
        "seaweedmq.reset", .string, "", .publishingReset, broker: nil, isListedOnlyWhenSet: true,
        "Moves the offsets from which partitions are published to SeaweedMQ. Set and removed by `martlet topics publishing`.")
    package static let seaweedmqTopic = key(
        "seaweedmq.topic", .string, "", .namespacedName, broker: nil, isListedOnlyWhenSet: true,
        "The SeaweedMQ topic to which records are also published, as NAMESPACE/NAME.")
    package static let segmentBytes = key(
        "segment.bytes", .int, "\(TopicSettingDefaults.segmentBytes)", .atLeast(1 << 20), broker: "log.segment.bytes",
        "The size of a segment file, in bytes. Retention deletes whole segments.")
    package static let segmentMilliseconds = key(
        "segment.ms", .long, "\(TopicSettingDefaults.segmentHours * hour)", .atLeast(1), broker: "log.roll.ms",
        coarser: [(BrokerConfigs.logRollHours.name, hour)],
        "The time after which a new segment is rolled even if the current one is not full.")

    static let withoutEffect: [Definition] = [
        stored(
            "file.delete.delay.ms", .long, "60000", .atLeast(0), broker: "log.segment.delete.delay.ms",
            "In Kafka, how long the file of a deleted segment stays on disk. In Martlet, limits.disk.erasure-max-ms bounds that time."),
        stored(
            "flush.messages", .long, longest, .atLeast(1), broker: "log.flush.interval.messages",
            "In Kafka, the number of records after which a sync is forced. In Martlet, every acknowledged record is already synced."),
        stored(
            "flush.ms", .long, longest, .atLeast(0), broker: "log.flush.interval.ms",
            "In Kafka, the time after which a sync is forced. In Martlet, every acknowledged record is already synced."),
        stored(
            "preallocate", .boolean, "false", broker: "log.preallocate",
            "Whether the file of a new segment is preallocated at its full size."),
        stored(
            "remote.copy.lag.bytes", .long, "-1", .atLeast(-1), broker: "log.remote.copy.lag.bytes", isListedOnlyWhenSet: true,
            "In Kafka, the bytes of newer records after which a segment is uploaded. Martlet delays no upload, because restores need them."),
        stored(
            "remote.copy.lag.ms", .long, "0", .atLeast(-1), broker: "log.remote.copy.lag.ms", isListedOnlyWhenSet: true,
            "In Kafka, the age at which a segment is uploaded. Martlet uploads within limits.archive.delay-max-ms."),
        stored(
            "segment.index.bytes", .int, "10485760", .atLeast(4), broker: "log.index.size.max.bytes",
            "In Kafka, the maximum size of a segment's offset index, in bytes. In Martlet, indexes grow as needed."),
        stored(
            "segment.jitter.ms", .long, "0", .atLeast(0), broker: "log.roll.jitter.ms", coarser: [("log.roll.jitter.hours", hour)],
            "The maximum random jitter subtracted from segment.ms."),
        stored(
            "unclean.leader.election.enable", .boolean, "false", broker: "unclean.leader.election.enable",
            "In Kafka, whether a replica that lacks records may become the leader. In Martlet it never does automatically: Raft elects only replicas that have all committed records."
        ),
    ]

    private static let hour: Int64 = 3_600_000
    private static let longest = "\(Int64.max)"

    private static func key<Value>(
        _ name: String, _ type: ConfigType<Value>, _ value: String, _ rule: ConfigRule, broker: String?,
        coarser: [(name: String, unit: Int64)] = [], update: ConfigDefinition.Update = .dynamic, isListedOnlyWhenSet: Bool = false,
        _ documentation: String
    ) -> TopicKey<Value> {
        var config = ConfigDefinition(name, type.kind, value, rule, .honoured, update, documentation)
        config.isListedOnlyWhenSet = isListedOnlyWhenSet
        return TopicKey<Value>(Definition(config: config, brokerName: broker, coarser: coarser), config, type)
    }

    private static func stored(
        _ name: String, _ kind: ConfigKind, _ value: String, _ rule: ConfigRule = .any, broker: String?,
        coarser: [(name: String, unit: Int64)] = [], isListedOnlyWhenSet: Bool = false, _ documentation: String
    ) -> Definition {
        var config = ConfigDefinition(name, kind, value, rule, .stored, .dynamic, documentation)
        config.isListedOnlyWhenSet = isListedOnlyWhenSet
        return Definition(config: config, brokerName: broker, coarser: coarser)
    }
}
