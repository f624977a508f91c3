// Re-export the types of other modules that the API uses, so that `import KafkaClient` is enough.
@_exported public import enum Authentication.LoginMechanism
@_exported public import struct KafkaProtocol.ErrorCode
@_exported public import enum KafkaRecords.CompressionCodec
@_exported public import struct KafkaRecords.RecordHeader
@_exported public import struct NIOCore.ByteBuffer
@_exported public import struct TransportSecurity.TLSDialler

/// A record to be written.
public struct ProducerRecord: Hashable, Sendable {
    public var topic: String
    /// If nil, the key selects the partition, as in Kafka's Java client. Records without a key go to the next partition with each call.
    public var partition: Int32?
    public var key: ByteBuffer?
    /// Nil is a tombstone, which deletes the key from a compacted topic.
    public var value: ByteBuffer?
    public var headers: [RecordHeader]
    /// Milliseconds since the epoch; nil for the time of sending.
    public var timestamp: Int64?

    public init(
        topic: String, partition: Int32? = nil, key: ByteBuffer? = nil, value: ByteBuffer?, headers: [RecordHeader] = [],
        timestamp: Int64? = nil
    ) {
        self.topic = topic
        self.partition = partition
        self.key = key
        self.value = value
        self.headers = headers
        self.timestamp = timestamp
    }

    /// Creates a record whose key and value are encoded as UTF-8.
    public init(topic: String, key: String? = nil, text: String, headers: [RecordHeader] = []) {
        self.init(topic: topic, key: key.map { ByteBuffer(string: $0) }, value: ByteBuffer(string: text), headers: headers)
    }
}

/// Where a record was written.
public struct RecordPlace: Hashable, Sendable {
    public var partition: TopicPartition
    public var offset: Int64
}

/// A consumed record. Its buffers are slices that retain the entire fetch response, so copy any that you keep for long.
public struct ConsumerRecord: Hashable, Sendable {
    public var partition: TopicPartition
    public var offset: Int64
    /// Milliseconds since the epoch; -1 for none.
    public var timestamp: Int64
    public var key: ByteBuffer?
    public var value: ByteBuffer?
    public var headers: [RecordHeader]
    /// Whether the broker set the timestamp.
    package var hasLogAppendTime = false

    /// The value decoded as UTF-8. Invalid bytes become U+FFFD.
    public var text: String? { value.map { String(buffer: $0) } }
}

/// An upper bound on a record's size in a batch. It assumes the longest encoding of the lengths, the offset and the timestamp.
func recordBytes(key: ByteBuffer?, value: ByteBuffer?, headers: [RecordHeader]) -> Int {
    var bytes = 36 + (key?.readableBytes ?? 0) + (value?.readableBytes ?? 0)
    for header in headers { bytes += 10 + header.name.readableBytes + (header.value?.readableBytes ?? 0) }
    return bytes
}
