import ClusterMetadata
import ClusterTools
import Environment
import GroupCoordinator
import KafkaClient
import NIOCore
import RecordLog

/// Restores the groups' committed offsets: from the recovery point, or from the groups' files for a topic that is restored without one.
struct OffsetsRestore {
    let topics: [PlannedTopic]
    /// The offsets of the restored partitions.
    let extents: [TopicPartition: Range<Int64>]
    let client: KafkaClient

    private typealias Offsets = [String: [TopicPartition: GroupOffset]]

    /// Leaves the offsets that the cluster already has.
    /// - Returns: what could not be restored, and why.
    func run(from store: any ObjectStore, isDryRun: Bool) async throws -> [String] {
        var (byGroup, failures) = try readFiles(in: store)
        for topic in topics {
            for committed in topic.restore.offsets {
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

    private func readFiles(in store: any ObjectStore) throws -> (Offsets, failures: [String]) {
        // The files have a topic's name in its former cluster. They may be of a later topic with that name if this one was deleted.
        let wanted = topics.filter { $0.restore.point == nil && $0.restore.entry.standing == .current }
        let names = Dictionary(wanted.map { ($0.restore.entry.topic.name, $0.name) }) { first, _ in first }
        guard !names.isEmpty else { return ([:], []) }
        let files = try store.names(OffsetFile.prefix).filter(OffsetFile.isName)
        var (byGroup, failures): (Offsets, [String]) = ([:], [])
        for (file, content) in zip(files, try store.mapConcurrently(files) { try store.readIfPresent($0) }) {
            guard let content else { continue }
            do throws(OffsetLine.Malformed) {
                for line in try OffsetLine.read(String(buffer: content)) {
                    guard let group = line.group, let topic = names[line.topic] else { continue }
                    byGroup[group, default: [:]][TopicPartition(topic, line.partition)] = GroupOffset(
                        offset: line.offset, metadata: line.metadata ?? "")
                }
            } catch {
                failures.append("\(file) is not a file of offsets: \(error)")
            }
        }
        return (byGroup, failures)
    }
}
