// What an application has to name of other rooms comes with `import KafkaClient`.
@_exported public import enum Authentication.LoginMechanism
@_exported public import struct KafkaProtocol.ErrorCode
@_exported public import enum KafkaRecords.CompressionCodec
@_exported public import struct KafkaRecords.RecordHeader
@_exported public import struct NIOCore.ByteBuffer
@_exported public import struct TransportSecurity.TLSDialler

/// A record to be written.
public struct ProducerRecord: Hashable, Sendable {
    public var topic: String
    /// Nil: the key tells, as in Kafka's Java client. Records without a key go to another partition with each call.
    public var partition: Int32?
    public var key: ByteBuffer?
    /// Nil deletes the key from a compacted topic.
    public var value: ByteBuffer?
    public var headers: [RecordHeader]
    /// Milliseconds since the epoch; nil: when it is sent.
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

    /// Key and value as UTF-8.
    public init(topic: String, key: String? = nil, text: String, headers: [RecordHeader] = []) {
        self.init(topic: topic, key: key.map { ByteBuffer(string: $0) }, value: ByteBuffer(string: text), headers: headers)
    }
}

/// Where a record was written.
public struct RecordPlace: Hashable, Sendable {
    public var partition: TopicPartition
    public var offset: Int64
}

/// A record that was read. Its buffers are slices of a whole answer: copy what is to be kept for long.
public struct ConsumerRecord: Hashable, Sendable {
    public var partition: TopicPartition
    public var offset: Int64
    /// Milliseconds since the epoch; -1 for none.
    public var timestamp: Int64
    public var key: ByteBuffer?
    public var value: ByteBuffer?
    public var headers: [RecordHeader]

    /// The value as UTF-8, with U+FFFD for bytes that are none.
    public var text: String? { value.map { String(buffer: $0) } }
}

/// No fewer bytes than a record takes in a batch: its lengths, offset and time are counted as long as they can be.
func recordBytes(key: ByteBuffer?, value: ByteBuffer?, headers: [RecordHeader]) -> Int {
    var bytes = 36 + (key?.readableBytes ?? 0) + (value?.readableBytes ?? 0)
    for header in headers { bytes += 10 + header.name.readableBytes + (header.value?.readableBytes ?? 0) }
    return bytes
}
