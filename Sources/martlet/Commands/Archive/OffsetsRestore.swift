import ClusterTools
import KafkaClient
import RecordLog

/// Commits the groups' archived offsets for the restored topics.
struct OffsetsRestore {
    let topics: [PlannedTopic]
    let content: RestoreContent
    /// The offsets of the restored partitions.
    let extents: [TopicPartition: Range<Int64>]
    let client: KafkaClient

    /// Leaves the offsets that the cluster already has.
    /// - Returns: what could not be restored, and why.
    func run(isDryRun: Bool) async -> [String] {
        var (byGroup, failures) = ([String: [TopicPartition: GroupOffset]](), [String]())
        for topic in topics {
            for committed in content.offsets(of: topic) {
                for offset in committed.offsets {
                    byGroup[committed.group, default: [:]][TopicPartition(topic.name, offset.partition)] = GroupOffset(
                        offset: offset.offset, metadata: offset.metadata)
                }
            }
        }
        var restored = 0
        for (group, offsets) in byGroup.sorted(by: { $0.key < $1.key }) {
            do {
                let isNew = isDryRun ? true : try await commit(offsets, of: group)
                if isNew { restored += 1 }
            } catch {
                failures.append("the offsets of group \(group.plain()): \(error)")
            }
        }
        Console.line("committed offsets of \(restored) group\(restored == 1 ? "" : "s") \(isDryRun ? "would be restored" : "restored")")
        return failures
    }

    /// An offset past the end is lowered to the end. Otherwise consumers would skip the records that are written next.
    /// - Returns: whether any offset was new.
    private func commit(_ offsets: [TopicPartition: GroupOffset], of group: String) async throws -> Bool {
        let committed = try await client.committedOffsets(of: group)
        var new: [TopicPartition: GroupOffset] = [:]
        for (partition, offset) in offsets where committed[partition] == nil {
            guard let extent = extents[partition] else { continue }
            new[partition] = GroupOffset(offset: min(max(offset.offset, extent.lowerBound), extent.upperBound), metadata: offset.metadata)
        }
        guard !new.isEmpty else { return false }
        try await client.commitOffsets(new, of: group)
        return true
    }
}
