/// Every setting that a topic of Kafka 4.2 has, and what later releases brought against hostile records.
public enum TopicConfigs {
    /// A topic's setting, and where its default comes from.
    public struct Definition: Sendable {
        public var config: ConfigDefinition
        /// The nodes' setting that stands in when the topic has none; nil: only the default does.
        public var brokerName: String?
        /// Older nodes' settings in other units, which count when `brokerName` is not set: name and milliseconds of a unit.
        public var coarser: [(name: String, unit: Int64)] = []
    }

    /// In order of name.
    public static let all: [Definition] = (definitions + [origin]).sorted { $0.config.name < $1.config.name }

    private static let byName = Dictionary(uniqueKeysWithValues: all.map { ($0.config.name, $0) })

    public static func definition(_ name: String) -> Definition? { byName[name] }

    /// What is wrong with a value for a topic's setting; nil if nothing is.
    public static func validate(key: String, value: String) -> ConfigProblem? {
        do throws(ConfigProblem) {
            _ = try normalized(key, value)
            return nil
        } catch {
            return error
        }
    }

    /// The value in its plain form.
    public static func normalized(_ name: String, _ value: String) throws(ConfigProblem) -> String {
        guard let definition = byName[name] else { throw ConfigProblem(unknown: name, of: "topic") }
        return try definition.config.normalized(value)
    }

    /// What is wrong with a topic's settings taken together; nil if nothing is. Each alone is valid.
    public static func problem(together configs: [String: String]) -> ConfigProblem? {
        func number(_ name: String) -> Int64? { configs[name].flatMap { Int64($0) } }
        if let low = number("min.compaction.lag.ms"), let high = number("max.compaction.lag.ms"), low > high {
            return ConfigProblem("min.compaction.lag.ms", String(low), allowed: "at most max.compaction.lag.ms (\(high))")
        }
        return nil
    }

    private static func topic(
        _ name: String, _ kind: ConfigKind, _ value: String, _ rule: ConfigRule = .any, _ effect: ConfigDefinition.Effect = .stored,
        broker: String?, coarser: [(name: String, unit: Int64)] = [], isToldOnlyWhenSet: Bool = false, _ documentation: String
    ) -> Definition {
        var config = ConfigDefinition(name, kind, value, rule, effect, .dynamic, documentation)
        config.isToldOnlyWhenSet = isToldOnlyWhenSet
        return Definition(config: config, brokerName: broker, coarser: coarser)
    }

    private static let hour: Int64 = 3_600_000
    private static let longest = "9223372036854775807"

    /// Who replaces all of a topic's settings does not know it.
    private static let origin: Definition = {
        var origin = topic(
            "archive.origin", .string, "", .any, .honoured, broker: nil, isToldOnlyWhenSet: true,
            "The topic of an earlier cluster whose archived records this topic was restored from. Set by `martlet archive restore`.")
        origin.config.update = .ofNode
        return origin
    }()

    private static let definitions: [Definition] = [
        topic(
            "cleanup.policy", .list, "delete", .listOf(["compact", "delete"]), .honoured, broker: "log.cleanup.policy",
            "What happens to old records: delete removes segments that exceed retention, and compact keeps the newest record of each key. Both may be given. An empty list keeps all records."
        ),
        topic(
            "compression.gzip.level", .int, "-1", .either(-1, orWithin: 1, 9), .honoured, broker: "compression.gzip.level",
            "The compression level when compression.type is gzip. -1 is the codec's default."),
        topic(
            "compression.lz4.level", .int, "9", .within(1, 17), .honoured, broker: "compression.lz4.level",
            "The compression level when compression.type is lz4."),
        topic(
            "compression.type", .string, "producer", .oneOf(["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"]), .honoured,
            broker: "compression.type",
            "How record batches are compressed on disk. The value producer keeps the codec that the producer chose."),
        topic(
            "compression.zstd.level", .int, "3", .within(-131_072, 22), .honoured, broker: "compression.zstd.level",
            "The compression level when compression.type is zstd."),
        topic(
            "delete.retention.ms", .long, "86400000", .atLeast(0), .honoured, broker: "log.cleaner.delete.retention.ms",
            "How long compaction keeps a tombstone (a record without a value, which deletes its key). A consumer must read the topic within this time to see every deletion."
        ),
        topic(
            "file.delete.delay.ms", .long, "60000", .atLeast(0), broker: "log.segment.delete.delay.ms",
            "In Kafka, how long the file of a deleted segment stays on disk. In Martlet, limits.disk.erasure-max-ms bounds that time."),
        topic(
            "flush.messages", .long, longest, .atLeast(1), broker: "log.flush.interval.messages",
            "In Kafka, the number of records after which a sync is forced. In Martlet, every acknowledged record is already synced."),
        topic(
            "flush.ms", .long, longest, .atLeast(0), broker: "log.flush.interval.ms",
            "In Kafka, the time after which a sync is forced. In Martlet, every acknowledged record is already synced."),
        topic(
            "follower.replication.throttled.replicas", .list, "", .throttledReplicas, broker: nil,
            "The replicas whose replication is throttled on the follower side."),
        topic(
            "index.interval.bytes", .int, "4096", .atLeast(0), .honoured, broker: "log.index.interval.bytes",
            "Bytes of records between two entries of a segment's offset index."),
        topic(
            "leader.replication.throttled.replicas", .list, "", .throttledReplicas, broker: nil,
            "The replicas whose replication is throttled on the leader side."),
        topic(
            "local.retention.bytes", .long, "-2", .atLeast(-2), .honoured, broker: "log.local.retention.bytes",
            "With tiered storage, the bytes of a partition that also stay on the nodes' disks. -2: use retention.bytes."),
        topic(
            "local.retention.ms", .long, "-2", .atLeast(-2), .honoured, broker: "log.local.retention.ms",
            "With tiered storage, how long records also stay on the nodes' disks. -2: use retention.ms."),
        topic(
            "max.compaction.lag.ms", .long, longest, .atLeast(1), .honoured, broker: "log.cleaner.max.compaction.lag.ms",
            "The maximum time that a record may wait for compaction."),
        topic(
            "max.decompressed.message.bytes", .int, "2147483639", .within(0, 2_147_483_639), .honoured,
            broker: "max.decompressed.message.bytes", isToldOnlyWhenSet: true,
            "The maximum size of a record in a compressed batch after decompression, in bytes. A batch with a larger record is rejected (INVALID_RECORD)."
        ),
        topic(
            "max.message.bytes", .int, "1048588", .atLeast(0), .honoured, broker: "message.max.bytes",
            "The maximum size of a produced record batch, in bytes."),
        topic(
            "message.timestamp.after.max.ms", .long, "3600000", .atLeast(0), .honoured, broker: "log.message.timestamp.after.max.ms",
            "How much later than the node's clock a record's timestamp may be."),
        topic(
            "message.timestamp.before.max.ms", .long, longest, .atLeast(0), .honoured, broker: "log.message.timestamp.before.max.ms",
            "How much earlier than the node's clock a record's timestamp may be."),
        topic(
            "message.timestamp.type", .string, "CreateTime", .oneOf(["CreateTime", "LogAppendTime"]), .honoured,
            broker: "log.message.timestamp.type", "Whether a record's timestamp is the producer's create time or the log append time."),
        topic(
            "min.cleanable.dirty.ratio", .double, "0.5", .fraction, .honoured, broker: "log.cleaner.min.cleanable.ratio",
            "The fraction of a log that must be uncompacted before the log is compacted again."),
        topic(
            "min.compaction.lag.ms", .long, "0", .atLeast(0), .honoured, broker: "log.cleaner.min.compaction.lag.ms",
            "The minimum time that a record stays uncompacted."),
        topic(
            "min.insync.replicas", .int, "1", .atLeast(1), broker: "min.insync.replicas",
            "In Kafka, the number of in-sync replicas that an acknowledgement needs. In Martlet, a majority of replicas always has every acknowledged record."
        ),
        topic(
            "preallocate", .boolean, "false", broker: "log.preallocate",
            "Whether the file of a new segment is preallocated at its full size."),
        topic(
            "remote.log.copy.disable", .boolean, "false", .any, .honoured, broker: nil,
            "Whether uploads of this topic to the archive are stopped. Records that are already archived stay readable."),
        topic(
            "remote.log.delete.on.disable", .boolean, "false", .any, .honoured, broker: nil,
            "Must be true to disable remote.storage.enable. The topic's records that exist only in the archive are then deleted."),
        topic(
            "remote.storage.enable", .boolean, "false", .any, .honoured, broker: nil,
            "Whether the topic uses tiered storage (KIP-405): its records are copied to the archive, an S3-compatible object store."),
        topic(
            "retention.bytes", .long, "-1", .atLeast(-1), .honoured, broker: "log.retention.bytes",
            "The size of a partition, in bytes, above which its oldest segments are deleted. -1: no limit."),
        topic(
            "retention.ms", .long, "604800000", .atLeast(-1), .honoured, broker: "log.retention.ms",
            coarser: [("log.retention.minutes", 60000), ("log.retention.hours", hour)],
            "The time after which a segment is deleted, counted from its newest record. -1: never."),
        topic(
            "seaweedmq.topic", .string, "", .namespacedName, .honoured, broker: nil, isToldOnlyWhenSet: true,
            "The SeaweedMQ topic to which records are also published, as NAMESPACE/NAME."),
        topic(
            "segment.bytes", .int, "1073741824", .atLeast(1 << 20), .honoured, broker: "log.segment.bytes",
            "The size of a segment file, in bytes. Retention deletes whole segments."),
        topic(
            "segment.index.bytes", .int, "10485760", .atLeast(4), broker: "log.index.size.max.bytes",
            "In Kafka, the maximum size of a segment's offset index, in bytes. In Martlet, indexes grow as needed."),
        topic(
            "segment.jitter.ms", .long, "0", .atLeast(0), broker: "log.roll.jitter.ms", coarser: [("log.roll.jitter.hours", hour)],
            "The maximum random jitter subtracted from segment.ms."),
        topic(
            "segment.ms", .long, "604800000", .atLeast(1), .honoured, broker: "log.roll.ms", coarser: [("log.roll.hours", hour)],
            "The time after which a new segment is rolled even if the current one is not full."),
        topic(
            "unclean.leader.election.enable", .boolean, "false", broker: "unclean.leader.election.enable",
            "In Kafka, whether a replica that lacks records may become the leader. In Martlet it never does automatically: Raft elects only replicas that have all committed records."
        ),
    ]
}
