package import Environment
package import KafkaProtocol

/// A topic. Its name has passed ``TopicName/problem(_:)``, so it is ASCII, and equal names have equal bytes.
package struct TopicRecord: Sendable {
    package var name: String
    package var id: KafkaUUID
    /// In order of partition index, from 0, without gaps.
    package var partitions: [PartitionRecord]
    /// The topic's own settings by name, validated and in canonical form.
    package var configs: [String: String]

    package init(name: String, id: KafkaUUID, partitions: [PartitionRecord], configs: [String: String]) {
        self.name = name
        self.id = id
        self.partitions = partitions
        self.configs = configs
    }
}

package struct PartitionRecord: Hashable, Sendable {
    /// The Raft group that replicates it; never used again after the topic is deleted.
    package var group: RaftGroupID
    /// The voters' nodes in placement order: the first is the preferred leader.
    package var replicas: [NodeID]

    package init(group: RaftGroupID, replicas: [NodeID]) {
        self.group = group
        self.replicas = replicas
    }
}
