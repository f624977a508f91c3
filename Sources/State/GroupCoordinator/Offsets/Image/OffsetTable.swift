import Algorithms
import KafkaProtocol

/// The committed offsets of a group, sorted by topic and partition.
///
/// It uses sorted arrays instead of dictionaries: a group has few topics, all nodes must encode an image to the same bytes, and an offset
/// takes 48 bytes instead of about 190.
package struct OffsetTable: Equatable, Sendable {
    /// A topic's offsets. It always has at least one.
    package struct Topic: Equatable, Sendable {
        package internal(set) var name: String
        /// In order of partition.
        package internal(set) var partitions: [Entry]
        /// Nil for offsets from before `FeatureLevel.offsetTopicIDs`.
        var origin: OffsetOrigin?
    }

    package struct Entry: Equatable, Sendable {
        package internal(set) var offset: CommittedOffset
        package internal(set) var partition: Int32
    }

    /// In order of name.
    package internal(set) var topics: [Topic] = []

    package init() {}

    package var isEmpty: Bool { topics.isEmpty }

    /// The number of offsets over all topics.
    package var count: Int { topics.reduce(0) { $0 + $1.partitions.count } }

    /// All offsets, as changes that can be applied to another table.
    var changes: [GroupRecord.OffsetChange] {
        topics.flatMap { topic in
            topic.partitions.map { GroupRecord.OffsetChange(GroupPartition(topic: topic.name, partition: $0.partition), $0.offset) }
        }
    }

    package subscript(_ topic: String, _ partition: Int32) -> CommittedOffset? {
        guard let found = self[topic], let index = found.index(of: partition) else { return nil }
        return found.partitions[index].offset
    }

    package subscript(_ topic: String) -> Topic? { index(of: topic).map { topics[$0] } }

    mutating func set(_ partition: GroupPartition, _ offset: CommittedOffset) {
        let position = position(of: partition.topic)
        if position < topics.count, topics[position].name == partition.topic {
            topics[position].set(partition.partition, offset)
        } else {
            let entry = Entry(offset: offset, partition: partition.partition)
            topics.insert(Topic(name: partition.topic, partitions: [entry]), at: position)
        }
    }

    mutating func remove(_ partition: GroupPartition) {
        guard let topic = index(of: partition.topic), let index = topics[topic].index(of: partition.partition) else { return }
        topics[topic].partitions.remove(at: index)
        if topics[topic].partitions.isEmpty { topics.remove(at: topic) }
    }

    func index(of topic: String) -> Int? {
        let position = position(of: topic)
        return position < topics.count && topics[position].name.hasSameBytes(as: topic) ? position : nil
    }

    /// Where the topic is, or would be inserted.
    private func position(of topic: String) -> Int {
        // Fast path: most groups have one topic, and it is usually the one requested.
        if topics.count == 1, topics[0].name == topic { return 0 }
        return topics.partitioningIndex { $0.name >= topic }
    }
}

extension OffsetTable.Topic {
    func index(of partition: Int32) -> Int? {
        let position = position(of: partition)
        return position < partitions.count && partitions[position].partition == partition ? position : nil
    }

    fileprivate mutating func set(_ partition: Int32, _ offset: CommittedOffset) {
        let position = position(of: partition)
        if position < partitions.count, partitions[position].partition == partition {
            partitions[position].offset = offset
        } else {
            partitions.insert(OffsetTable.Entry(offset: offset, partition: partition), at: position)
        }
    }

    private func position(of partition: Int32) -> Int {
        // Fast path: commits list partitions in order, so new ones usually go at the end.
        if let last = partitions.last, last.partition < partition { return partitions.count }
        return partitions.partitioningIndex { $0.partition >= partition }
    }
}
