import ArchiveFormat
import ClusterMetadata
import Environment
import KafkaProtocol
import NIOCore
import PeerCalls

/// The part of a recovery point that is about share groups.
enum DeliveryCapture {
    /// The existing topics that accept the dead letters of these groups.
    static func deadLetterTopics(of groups: [String], in image: MetadataImage) -> [TopicRecord] {
        let names = Set(groups.map { ShareDeliveryConfigs.deadLetterTopic.value(in: image.groupConfigs[$0] ?? [:]) })
        return names.sorted().compactMap { image.topics[$0] }.filter { TopicConfigs.deadLetterGroupEnable.value(in: $0.configs) }
    }

    static func offsets(_ snapshots: [ShareSnapshot], in topics: [TopicRecord]) -> [RecoveryPoint.GroupOffsets] {
        let byPartition = Dictionary(grouping: snapshots, by: \.start.partition)
        var entries: [RecoveryPoint.GroupOffsets] = []
        for topic in topics {
            var byGroup: [Name: [RecoveryPoint.Offset]] = [:]
            for (index, partition) in topic.partitions.enumerated() {
                for snapshot in byPartition[partition.group] ?? [] {
                    var offset = RecoveryPoint.Offset(partition: Int32(index), offset: snapshot.start.offset, metadata: "")
                    offset.deliveryState = snapshot.deliveries
                    byGroup[Name(snapshot.start.group), default: []].append(offset)
                }
            }
            for (group, offsets) in byGroup.sorted(by: { $0.key < $1.key }) {
                var entry = RecoveryPoint.GroupOffsets(group: group.text, topic: topic.name, offsets: offsets)
                entry.isShareGroup = true
                entries.append(entry)
            }
        }
        return entries
    }
}
