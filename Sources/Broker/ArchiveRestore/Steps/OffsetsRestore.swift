import ClusterMetadata
import KafkaClient
import KafkaMessages
import KafkaProtocol
import RecordLog

/// Commits the groups' archived offsets for the restored topics.
struct OffsetsRestore {
    let topics: [PlannedTopic]
    let content: RestoreContent
    /// The offsets of the restored partitions.
    let extents: [TopicPartition: Range<Int64>]
    let client: KafkaClient
    let pending: PendingRestore?
    /// The topics whose consumers wait for ``pending``. No client can have committed an offset for them.
    let held: Set<String>
    /// The topics whose offsets no earlier run has restored.
    let unfinished: Set<String>

    struct Outcome {
        var restoredGroups = 0
        /// Another run may succeed.
        var failures: [String] = []
        /// The groups that keep other offsets than the archived ones.
        var overtaken: [String] = []
    }

    /// The last version of OffsetCommit that names topics.
    private static let commitVersion: Int16 = 9

    func run(isDryRun: Bool) async -> Outcome {
        var (byGroup, outcome) = ([String: [TopicPartition: GroupOffset]](), Outcome())
        for topic in topics {
            for committed in content.offsets(of: topic) {
                for offset in committed.offsets {
                    // Producers may have appended records since the topic was created.
                    let parts = topic.restore.parts
                    let end =
                        topic.state == .new && parts.indices.contains(Int(offset.partition)) ? parts[Int(offset.partition)].endOffset : .max
                    byGroup[committed.group, default: [:]][TopicPartition(topic.name, offset.partition)] = GroupOffset(
                        offset: min(offset.offset, end), metadata: offset.metadata)
                }
            }
        }
        guard !isDryRun else { return Outcome(restoredGroups: byGroup.count) }
        for (group, offsets) in byGroup.sorted(by: { $0.key < $1.key }) {
            do {
                try await restore(offsets, of: group, &outcome)
            } catch {
                outcome.failures.append("the offsets of group \(group.plain()): \(error)")
            }
        }
        return outcome
    }

    /// An offset past the end is lowered to the end. Otherwise consumers would skip the records that are written next.
    private func restore(_ offsets: [TopicPartition: GroupOffset], of group: String, _ outcome: inout Outcome) async throws {
        let committed = try await client.committedOffsets(of: group)
        var (new, kept) = ([TopicPartition: GroupOffset](), [String]())
        for (partition, archived) in offsets {
            guard let extent = extents[partition] else { continue }
            let offset = min(max(archived.offset, extent.lowerBound), extent.upperBound)
            if let own = committed[partition]?.offset, !held.contains(partition.topic) {
                if own != offset, unfinished.contains(partition.topic) { kept.append("\(partition) at \(own) instead of \(offset)") }
            } else {
                new[partition] = GroupOffset(offset: offset, metadata: archived.metadata)
            }
        }
        if !kept.isEmpty {
            outcome.overtaken.append(
                "group \(group.plain()) committed before its offsets were restored, and may have skipped records: "
                    + "\(kept.sorted().joined(separator: ", ")). Stop its consumers, and move it with `martlet groups reset-offsets`")
        }
        try await commitHeld(new.filter { held.contains($0.key.topic) }, of: group)
        try await client.commitOffsets(new.filter { !held.contains($0.key.topic) }, of: group)
        if !new.isEmpty { outcome.restoredGroups += 1 }
    }

    private func commitHeld(_ offsets: [TopicPartition: GroupOffset], of group: String) async throws {
        guard let pending, !offsets.isEmpty else { return }
        var request = OffsetCommitRequest()
        (request.groupId, request.memberId, request.generationIdOrMemberEpoch) = (group, pending.memberID, -1)
        for (name, entries) in Dictionary(grouping: offsets, by: \.key.topic).sorted(by: { $0.key < $1.key }) {
            var topic = OffsetCommitRequest.OffsetCommitRequestTopic()
            topic.name = name
            topic.partitions = entries.sorted { $0.key.partition < $1.key.partition }.map { key, value in
                .with { ($0.partitionIndex, $0.committedOffset, $0.committedMetadata) = (key.partition, value.offset, value.metadata) }
            }
            request.topics.append(topic)
        }
        try await client.retrying { [client, request] () async throws(KafkaClientError) in
            let response = try await client.send(request, to: .coordinator(group), newest: Self.commitVersion)
            for partition in response.topics.flatMap(\.partitions) where !partition.errorCode.isNone {
                throw .refused(partition.errorCode, about: "group \(group)", detail: nil)
            }
        }
    }
}
