/// Kafka's defaults of the topic settings that more than one module needs. The table of settings and the types that apply them read these.
package enum TopicSettingDefaults {
    /// `index.interval.bytes`
    package static let indexIntervalBytes = 4096
    /// `max.message.bytes`
    package static let maxMessageBytes = 1_048_588
    /// `max.decompressed.message.bytes`, which is also its maximum.
    package static let maxDecompressedMessageBytes = Int(Int32.max) - 8
    /// `message.timestamp.after.max.ms`
    package static let timestampAfterMaxMilliseconds: Int64 = 3_600_000
    /// `message.timestamp.before.max.ms`
    package static let timestampBeforeMaxMilliseconds = Int64.max
    /// `retention.ms`, in the unit of `log.retention.hours`.
    package static let retentionHours: Int64 = 168
    /// `segment.bytes`
    package static let segmentBytes: Int64 = 1 << 30
    /// `segment.ms`, in the unit of `log.roll.hours`.
    package static let segmentHours: Int64 = 168
}
