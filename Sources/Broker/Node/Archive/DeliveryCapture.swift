import ArchiveFormat
import ClusterMetadata
import Environment
import KafkaProtocol
import NIOCore
import PeerCalls
import ShareDelivery

/// The part of a recovery point that is about share groups.
enum DeliveryCapture {
    /// The ranges that one node reports, which keeps its response to a few megabytes. The largest states are cut to fit.
    private static let rangesMax = 500_000

    /// Encodes the states in the partitions that a node leads. It may take a while.
    static func snapshots(of states: [(start: ShareStart, state: DeliveryState)]) -> [ShareSnapshot] {
        let counts = states.map { SavedDeliveries.rangeCount(of: $0.state) }
        var allowed = counts
        var left = rangesMax
        for (served, index) in counts.indices.sorted(by: { (counts[$0], $0) < (counts[$1], $1) }).enumerated() {
            allowed[index] = min(counts[index], SavedDeliveries.rangesMax, left / (counts.count - served))
            left -= allowed[index]
        }
        return zip(states, allowed).map { ShareSnapshot(start: $0.start, deliveries: SavedDeliveries.encode($0.state, rangesMax: $1)) }
    }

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
