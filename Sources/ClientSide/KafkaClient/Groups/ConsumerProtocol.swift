import KafkaMessages
public import KafkaProtocol
public import NIOCore

/// The data that consumers exchange through JoinGroup and SyncGroup: a 16-bit version, then a ``ConsumerProtocolSubscription`` or a
/// ``ConsumerProtocolAssignment``. It is opaque to the coordinator.
public enum ConsumerProtocol {
    /// The topics of a subscription, sorted; nil if the bytes cannot be decoded.
    public static func topics(in metadata: ByteBuffer) -> [String]? {
        read(ConsumerProtocolSubscription.self, metadata)?.topics.sorted()
    }

    /// The partitions of an assignment, sorted; nil if the bytes cannot be decoded. An empty buffer is an empty assignment.
    public static func partitions(in assignment: ByteBuffer) -> [TopicPartition]? {
        if assignment.readableBytes == 0 { return [] }
        return read(ConsumerProtocolAssignment.self, assignment)?.assignedPartitions.flatMap { topic in
            topic.partitions.map { TopicPartition(topic.topic, $0) }
        }.sorted()
    }

    /// Encodes a subscription in version 0.
    public static func subscription(to topics: [String]) throws(ProtocolError) -> ByteBuffer {
        try write(ConsumerProtocolSubscription.with { $0.topics = topics }, version: 0)
    }

    /// Encodes an assignment in version 0.
    public static func assignment(of partitions: [TopicPartition]) throws(ProtocolError) -> ByteBuffer {
        let message = ConsumerProtocolAssignment.with { message in
            message.assignedPartitions = partitions.byTopic().map { topic, partitions in
                .with {
                    $0.topic = topic
                    $0.partitions = partitions
                }
            }
        }
        return try write(message, version: 0)
    }

    /// Newer versions only append fields, so they are decoded as the newest known version.
    private static func read<Message: WireMessage>(_: Message.Type, _ bytes: ByteBuffer) -> Message? {
        var bytes = bytes
        guard let version = bytes.readInteger(as: Int16.self), version >= 0 else { return nil }
        do throws(ProtocolError) {
            return try Message.decode(prefixOf: bytes, version: min(version, Message.versions.upperBound))
        } catch {
            return nil
        }
    }

    private static func write(_ message: some WireMessage, version: Int16) throws(ProtocolError) -> ByteBuffer {
        var bytes = ByteBuffer(integer: version)
        if var body = try message.encode(version: version).joined() { bytes.writeBuffer(&body) }
        return bytes
    }
}
