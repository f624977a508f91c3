import KafkaProtocol

/// The topic settings that apply to produced records.
public struct TopicRecordPolicy: Hashable, Sendable {
    /// The maximum size of a batch as it is stored (`max.message.bytes`).
    public var batchBytesMax = TopicSettingDefaults.maxMessageBytes
    /// The maximum size of one record in a compressed batch, without its length prefix (`max.decompressed.message.bytes`).
    public var decompressedRecordBytesMax = TopicSettingDefaults.maxDecompressedMessageBytes
    /// `message.timestamp.type`
    public var timestampType = TimestampType.createTime
    /// How far before the present a record's timestamp may lie, in milliseconds (`message.timestamp.before.max.ms`).
    public var timestampBeforeMax = TopicSettingDefaults.timestampBeforeMaxMilliseconds
    /// How far ahead of the present a record's timestamp may lie, in milliseconds (`message.timestamp.after.max.ms`).
    public var timestampAfterMax = TopicSettingDefaults.timestampAfterMaxMilliseconds
    /// `compression.type`
    public var compression = TopicCompression.producer
    /// Whether every record must have a key (`cleanup.policy` has `compact`).
    public var requiresKeys = false
    /// The maximum decompressed size of a batch's records. A larger batch is rejected as too large.
    public var decompressedBytesMax = 128 << 20

    public init() {}
}

/// How a topic stores its batches (`compression.type`).
public enum TopicCompression: Hashable, Sendable {
    /// As the producer sent them.
    case producer
    /// With this codec, whatever the producer sent. A level of nil is the library's default.
    case codec(CompressionCodec, level: Int32? = nil)
}
