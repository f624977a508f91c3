/// A partition of a topic, by name.
public struct TopicPartition: Hashable, Comparable, Sendable, CustomStringConvertible {
    public var topic: String
    public var partition: Int32

    public init(_ topic: String, _ partition: Int32) {
        self.topic = topic
        self.partition = partition
    }

    public static func < (a: TopicPartition, b: TopicPartition) -> Bool { (a.topic, a.partition) < (b.topic, b.partition) }

    /// The `topic-partition` form that logs and other tools use.
    public var description: String { "\(topic)-\(partition)" }
}

extension Sequence<TopicPartition> {
    /// The partitions grouped by topic. Topics and partitions are sorted.
    func byTopic() -> [(topic: String, partitions: [Int32])] {
        Dictionary(grouping: self, by: \.topic).sorted { $0.key < $1.key }.map { ($0.key, $0.value.map(\.partition).sorted()) }
    }
}
