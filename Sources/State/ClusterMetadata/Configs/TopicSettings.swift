package import Environment

/// A topic's effective settings: its own values, or else the dynamic or static broker settings, or else the defaults.
package struct TopicSettings: Hashable, Sendable {
    package enum Cleanup: Hashable, Sendable {
        case delete, compact, compactAndDelete
        /// The empty list: records are neither deleted nor compacted.
        case keep

        package var deletes: Bool { self == .delete || self == .compactAndDelete }
        package var compacts: Bool { self == .compact || self == .compactAndDelete }
    }
    package enum TimestampType: Hashable, Sendable { case createTime, logAppendTime }

    /// `cleanup.policy`.
    package var cleanup: Cleanup
    /// `retention.ms`; nil: no limit.
    package var retentionMilliseconds: Int64?
    /// `retention.bytes`, per partition; nil: no limit.
    package var retentionBytes: Int64?
    /// `segment.bytes`.
    package var segmentBytes: Int64
    /// `segment.ms`.
    package var segmentMilliseconds: Int64
    /// `max.message.bytes`, per record batch.
    package var messageBytesMax: Int
    /// `max.decompressed.message.bytes`, per record in a compressed batch.
    package var decompressedRecordBytesMax: Int
    /// `message.timestamp.type`.
    package var timestampType: TimestampType
    /// `message.timestamp.before.max.ms`; nil: no limit.
    package var timestampBeforeMax: Int64?
    /// `message.timestamp.after.max.ms`; nil: no limit.
    package var timestampAfterMax: Int64?
    /// `compression.type`; nil keeps what the producer chose. Otherwise `uncompressed`, `gzip`, `snappy`, `lz4`, `zstd`.
    package var compression: String?
    /// `compression.gzip.level`, `.lz4.level` or `.zstd.level`, whichever fits ``compression``; nil leaves it to the library.
    package var compressionLevel: Int32?
    /// `index.interval.bytes`.
    package var indexIntervalBytes: Int
    /// `min.cleanable.dirty.ratio`.
    package var dirtyRatioMin: Double
    /// `min.compaction.lag.ms`.
    package var compactionLagMin: Int64
    /// `max.compaction.lag.ms`.
    package var compactionLagMax: Int64
    /// `delete.retention.ms`.
    package var tombstoneMilliseconds: Int64

    /// `remote.storage.enable`.
    package var isArchived: Bool
    /// The inverse of `remote.log.copy.disable`.
    package var archiveTakesRecords: Bool
    /// `local.retention.ms`; nil: records stay on the nodes for as long as in the archive.
    package var localRetentionMilliseconds: Int64?
    /// `local.retention.bytes`.
    package var localRetentionBytes: Int64?
    /// `archive.origin`
    package var archiveOrigin: ArchiveOrigin?
    /// `seaweedmq.topic`; nil: the topic is not published.
    package var published: NamespacedName?
    /// `seaweedmq.format`
    package var publishingFormat: PublishingFormat
    /// `seaweedmq.reset`
    package var publishingReset: PublishingReset?

    /// - Parameter resolved: returns the text of a setting by name. A setting without a valid text has its key's default.
    package init(resolved: (String) -> String?) {
        func value<Value>(_ key: TopicKey<Value>) -> Value { key.value(of: resolved(key.name)) }
        func nonNegative(_ key: TopicKey<Int64>) -> Int64? { Optional(value(key)).flatMap { $0 < 0 ? nil : $0 } }
        func finite(_ key: TopicKey<Int64>) -> Int64? { Optional(value(key)).flatMap { $0 == .max ? nil : $0 } }
        let cleanup: Cleanup =
            switch Set(value(TopicConfigs.cleanupPolicy)) {
            case ["compact"]: .compact
            case ["compact", "delete"]: .compactAndDelete
            case []: .keep
            default: .delete
            }
        self.cleanup = cleanup
        retentionMilliseconds = nonNegative(TopicConfigs.retentionMilliseconds)
        retentionBytes = nonNegative(TopicConfigs.retentionBytes)
        segmentBytes = Int64(value(TopicConfigs.segmentBytes))
        segmentMilliseconds = value(TopicConfigs.segmentMilliseconds)
        messageBytesMax = value(TopicConfigs.maxMessageBytes)
        decompressedRecordBytesMax = value(TopicConfigs.maxDecompressedMessageBytes)
        timestampType = value(TopicConfigs.messageTimestampType) == "LogAppendTime" ? .logAppendTime : .createTime
        timestampBeforeMax = finite(TopicConfigs.messageTimestampBeforeMaxMilliseconds)
        timestampAfterMax = finite(TopicConfigs.messageTimestampAfterMaxMilliseconds)
        let codec = value(TopicConfigs.compressionType)
        compression = codec == "producer" ? nil : codec
        let level: Int? =
            switch codec {
            // For gzip, -1 is the library's default. zstd has real levels below zero.
            case "gzip": Optional(value(TopicConfigs.compressionGzipLevel)).flatMap { $0 < 0 ? nil : $0 }
            case "lz4": value(TopicConfigs.compressionLz4Level)
            case "zstd": value(TopicConfigs.compressionZstdLevel)
            default: nil
            }
        compressionLevel = level.map { Int32(clamping: $0) }
        indexIntervalBytes = value(TopicConfigs.indexIntervalBytes)
        dirtyRatioMin = value(TopicConfigs.minCleanableDirtyRatio)
        compactionLagMin = value(TopicConfigs.minCompactionLagMilliseconds)
        compactionLagMax = value(TopicConfigs.maxCompactionLagMilliseconds)
        tombstoneMilliseconds = value(TopicConfigs.deleteRetentionMilliseconds)
        isArchived = value(TopicConfigs.remoteStorageEnable)
        archiveOrigin = ArchiveOrigin(value(TopicConfigs.archiveOrigin))
        published = NamespacedName(value(TopicConfigs.seaweedmqTopic))
        publishingFormat = PublishingFormat(rawValue: value(TopicConfigs.seaweedmqFormat)) ?? .raw
        publishingReset = PublishingReset(value(TopicConfigs.seaweedmqReset))
        archiveTakesRecords = !value(TopicConfigs.remoteLogCopyDisable)
        // -2 means the topic's total retention. A topic that is only compacted has none, whatever `retention.*` says.
        func local(_ key: TopicKey<Int64>, total: TopicKey<Int64>) -> Int64? {
            nonNegative(value(key) == -2 && cleanup != .compact ? total : key)
        }
        localRetentionMilliseconds = local(TopicConfigs.localRetentionMilliseconds, total: TopicConfigs.retentionMilliseconds)
        localRetentionBytes = local(TopicConfigs.localRetentionBytes, total: TopicConfigs.retentionBytes)
    }
}
