import KafkaProtocol

/// A partition of a topic, by name.
public struct GroupPartition: Hashable, Sendable {
    public var topic: String
    public var partition: Int32

    public init(topic: String, partition: Int32) {
        self.topic = topic
        self.partition = partition
    }

    public static func == (one: GroupPartition, other: GroupPartition) -> Bool {
        one.partition == other.partition && one.topic.hasSameBytes(as: other.topic)
    }
}
