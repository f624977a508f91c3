package import Environment

/// A partition with its place in its topic.
package struct IndexedPartition {
    package let topic: String
    package let index: Int32
    package let record: PartitionRecord

    /// Such as `orders-0`.
    package var name: String { "\(topic)-\(index)" }
}

extension MetadataImage {
    /// The partitions of some Raft groups, by topic name and index. It visits all partitions.
    package func partitions(where isWanted: (RaftGroupID) -> Bool) -> [IndexedPartition] {
        var found: [IndexedPartition] = []
        for topic in topics.values {
            for (index, record) in topic.partitions.enumerated() where isWanted(record.group) {
                found.append(IndexedPartition(topic: topic.name, index: Int32(index), record: record))
            }
        }
        return found.sorted { ($0.topic, $0.index) < ($1.topic, $1.index) }
    }
}
