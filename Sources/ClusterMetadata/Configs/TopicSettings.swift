/// A topic's settings as the log needs them: resolved from the topic's own, the brokers' dynamic and static ones, and Kafka's defaults.
public struct TopicSettings: Hashable, Sendable {
    public enum Cleanup: Hashable, Sendable {
        case delete, compact, compactAndDelete
        /// The empty list: nothing goes by itself.
        case keep

        public var deletes: Bool { self == .delete || self == .compactAndDelete }
        public var compacts: Bool { self == .compact || self == .compactAndDelete }
    }
    public enum TimestampType: Hashable, Sendable { case createTime, logAppendTime }

    /// `cleanup.policy`.
    public var cleanup = Cleanup.delete
    /// `retention.ms`; nil keeps for ever.
    public var retentionMilliseconds: Int64? = 7 * 24 * 3600 * 1000
    /// `retention.bytes` of a partition; nil keeps everything.
    public var retentionBytes: Int64?
    /// `segment.bytes`.
    public var segmentBytes: Int64 = 1 << 30
    /// `segment.ms`.
    public var segmentMilliseconds: Int64 = 7 * 24 * 3600 * 1000
    /// `max.message.bytes`: of a batch.
    public var messageBytesMax = 1_048_588
    /// `max.decompressed.message.bytes`: of one record in a compressed batch.
    public var decompressedRecordBytesMax = 2_147_483_639
    /// `message.timestamp.type`.
    public var timestampType = TimestampType.createTime
    /// `message.timestamp.before.max.ms`; nil: any age.
    public var timestampBeforeMax: Int64?
    /// `message.timestamp.after.max.ms`; nil: any.
    public var timestampAfterMax: Int64? = 3600 * 1000
    /// `compression.type`; nil keeps what the producer chose. Otherwise `uncompressed`, `gzip`, `snappy`, `lz4`, `zstd`.
    public var compression: String?
    /// `compression.gzip.level`, `.lz4.level` or `.zstd.level`, whichever fits ``compression``; nil leaves it to the library.
    public var compressionLevel: Int32?
    /// `index.interval.bytes`.
    public var indexIntervalBytes = 4096
    /// `min.cleanable.dirty.ratio`.
    public var dirtyRatioMin = 0.5
    /// `min.compaction.lag.ms`.
    public var compactionLagMin: Int64 = 0
    /// `max.compaction.lag.ms`.
    public var compactionLagMax = Int64.max
    /// `delete.retention.ms`.
    public var tombstoneMilliseconds: Int64 = 24 * 3600 * 1000

    /// `remote.storage.enable`.
    public var isArchived = false
    /// Not `remote.log.copy.disable`.
    public var archiveTakesRecords = true
    /// `local.retention.ms`; nil keeps them on the nodes for as long as in the archive.
    public var localRetentionMilliseconds: Int64?
    /// `local.retention.bytes`.
    public var localRetentionBytes: Int64?
    /// `archive.origin`
    public var archiveOrigin: ArchiveOrigin?
    /// `seaweedmq.topic`; nil: it is not published.
    public var published: NamespacedName?

    public init() {}

    /// Reads a resolved set of settings (see `ConfigDefinition`); what is missing or was not validated keeps its default.
    public init(resolved: (String) -> String?) {
        switch resolved("cleanup.policy").map({ Set($0.split(separator: ",").map { $0.filter { $0 != " " } }) }) {
        case ["compact"]: cleanup = .compact
        case ["compact", "delete"]: cleanup = .compactAndDelete
        case []: cleanup = .keep
        default: break
        }
        func number(_ name: String) -> Int64? { resolved(name).flatMap { Int64($0) } }
        if let value = number("retention.ms") { retentionMilliseconds = value < 0 ? nil : value }
        if let value = number("retention.bytes") { retentionBytes = value < 0 ? nil : value }
        if let value = number("segment.bytes") { segmentBytes = value }
        if let value = number("segment.ms") { segmentMilliseconds = value }
        if let value = number("max.message.bytes") { messageBytesMax = Int(value) }
        if let value = number("max.decompressed.message.bytes") { decompressedRecordBytesMax = Int(value) }
        if resolved("message.timestamp.type") == "LogAppendTime" { timestampType = .logAppendTime }
        if let value = number("message.timestamp.before.max.ms") { timestampBeforeMax = value == .max ? nil : value }
        if let value = number("message.timestamp.after.max.ms") { timestampAfterMax = value == .max ? nil : value }
        if let value = resolved("compression.type"), value != "producer" {
            compression = value
            // gzip's -1 is the library's choice; zstd has levels below zero.
            if let level = number("compression.\(value).level"), !(value == "gzip" && level < 0) {
                compressionLevel = Int32(clamping: level)
            }
        }
        if let value = number("index.interval.bytes") { indexIntervalBytes = Int(value) }
        if let value = resolved("min.cleanable.dirty.ratio").flatMap({ Double($0) }) { dirtyRatioMin = value }
        if let value = number("min.compaction.lag.ms") { compactionLagMin = value }
        if let value = number("max.compaction.lag.ms") { compactionLagMax = value }
        if let value = number("delete.retention.ms") { tombstoneMilliseconds = value }
        isArchived = resolved("remote.storage.enable") == "true"
        archiveOrigin = resolved("archive.origin").flatMap { ArchiveOrigin($0) }
        published = resolved("seaweedmq.topic").flatMap { NamespacedName($0) }
        archiveTakesRecords = resolved("remote.log.copy.disable") != "true"
        // -2: as long as the topic keeps them, which one that is only compacted does whatever `retention.*` says.
        func local(_ name: String, _ total: Int64?) -> Int64? {
            number(name).flatMap { $0 >= 0 ? $0 : $0 == -2 && cleanup != .compact ? total : nil }
        }
        localRetentionMilliseconds = local("local.retention.ms", retentionMilliseconds)
        localRetentionBytes = local("local.retention.bytes", retentionBytes)
    }
}
