import ArchiveFormat
import ClusterMetadata
import DisplayText
import NIOCore

/// Commits the groups' archived offsets for the restored topics.
struct OffsetsRestore {
    let topics: [PlannedTopic]
    let content: RestoreContent
    /// The offsets of the restored partitions, by topic.
    let extents: [String: [Int32: Range<Int64>]]
    let cluster: any RestoreCluster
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
        /// The share groups that get only their start offsets in some partition, although the archive has more.
        var redelivering: Set<String> = []
        /// For each topic, the groups that start at its first record because the archive has no offsets of theirs.
        var restarting: [String] = []
    }

    /// By topic and partition.
    private typealias Offsets = [String: [Int32: RecoveryPoint.Offset]]

    func run(isDryRun: Bool) -> Outcome {
        var byGroup = [String: Offsets]()
        var isShareGroup = [String: Bool]()
        var outcome = Outcome()
        for topic in topics {
            let entries = content.offsets(of: topic)
            let unplaced = Set(entries.map(\.group)).subtracting(entries.filter { !$0.offsets.isEmpty }.map(\.group))
            if !unplaced.isEmpty {
                let names = unplaced.sorted().map { $0.plain() }.joined(separator: ", ")
                outcome.restarting.append(
                    "\(topic.name.plain()): the archive has no offsets in it, so these groups start at its first record: \(names)")
            }
            // Without an offset, a group would start at the end, and skip what producers have written since the restore.
            let emptyAtPoint = topic.restore.parts.indices.filter { topic.restore.parts[$0].recoveryEnd == 0 }.map { Int32($0) }
            for committed in entries {
                isShareGroup[committed.group] = committed.isShareGroup
                for partition in unplaced.contains(committed.group) ? Array(0..<topic.restore.partitionCount) : emptyAtPoint
                where byGroup[committed.group]?[topic.name]?[partition] == nil {
                    let first = RecoveryPoint.Offset(partition: partition, offset: 0, metadata: "")
                    byGroup[committed.group, default: [:]][topic.name, default: [:]][partition] = first
                }
                for offset in committed.offsets {
                    // Producers may have appended records since the topic was created.
                    let parts = topic.restore.parts
                    let end =
                        topic.state == .new && parts.indices.contains(Int(offset.partition)) ? parts[Int(offset.partition)].endOffset : .max
                    var lowered = offset
                    lowered.offset = min(offset.offset, end)
                    byGroup[committed.group, default: [:]][topic.name, default: [:]][offset.partition] = lowered
                }
            }
        }
        guard !isDryRun else { return Outcome(restoredGroups: byGroup.count, restarting: outcome.restarting) }
        for (group, offsets) in byGroup.sorted(by: { $0.key < $1.key }) {
            do {
                try restore(offsets, of: group, isShareGroup: isShareGroup[group] ?? false, &outcome)
            } catch {
                outcome.failures.append("the offsets of group \(group.plain()): \(error)")
            }
        }
        return outcome
    }

    /// An offset past the end is lowered to the end. Otherwise consumers would skip the records that are written next.
    private func restore(_ offsets: Offsets, of group: String, isShareGroup: Bool, _ outcome: inout Outcome) throws {
        let committed = try isShareGroup ? cluster.startOffsets(ofShareGroup: group) : cluster.committedOffsets(of: group)
        var new = [String: [RecoveryPoint.Offset]]()
        var kept: [String] = []
        for (topic, partitions) in offsets {
            for (partition, archived) in partitions.sorted(by: { $0.key < $1.key }) {
                guard let extent = extents[topic]?[partition] else { continue }
                let offset = min(max(archived.offset, extent.lowerBound), extent.upperBound)
                if let own = committed[topic]?[partition], !held.contains(topic) {
                    if own != offset, unfinished.contains(topic) { kept.append("\(topic)-\(partition) at \(own) instead of \(offset)") }
                } else {
                    var entry = RecoveryPoint.Offset(partition: partition, offset: offset, metadata: archived.metadata)
                    if archived.deliveryState.readableBytes > 0 {
                        if keepsDeliveries(in: topic, partition) {
                            entry.deliveryState = archived.deliveryState
                        } else {
                            outcome.redelivering.insert(group)
                        }
                    }
                    new[topic, default: []].append(entry)
                }
            }
        }
        if !kept.isEmpty {
            outcome.overtaken.append(
                "group \(group.plain()) committed before its offsets were restored, and may have skipped records: "
                    + "\(kept.sorted().joined(separator: ", ")). Stop its consumers, and move it with `martlet groups reset-offsets`")
        }
        let waiting = new.filter { held.contains($0.key) }
        let emptied = Set(topics.filter { !$0.usesArchive }.map(\.name)).subtracting(held)
        func store(_ offsets: [String: [RecoveryPoint.Offset]], as holder: PendingRestore?) throws {
            guard !offsets.isEmpty else { return }
            try isShareGroup ? cluster.setStartOffsets(offsets, ofShareGroup: group) : cluster.commit(offsets, of: group, as: holder)
        }
        try store(waiting, as: pending)
        try store(new.filter { !held.contains($0.key) && !emptied.contains($0.key) }, as: nil)
        do {
            try store(new.filter { emptied.contains($0.key) }, as: nil)
        } catch {
            // Nothing holds these consumers, so the group may have members. That must not keep the consumers of all other topics waiting.
            let names = new.keys.filter(emptied.contains).sorted().map { $0.plain() }.joined(separator: ", ")
            outcome.overtaken.append(
                "group \(group.plain()) cannot be placed at the start of \(names), and may skip records: \(error). "
                    + "Stop its consumers, and move it with `martlet groups reset-offsets`")
        }
        if !new.isEmpty { outcome.restoredGroups += 1 }
    }

    /// New records may get the offsets of missing ones, and must not count as finished.
    private func keepsDeliveries(in topic: String, _ partition: Int32) -> Bool {
        let part = topics.first { $0.name == topic }?.restore.parts.dropFirst(Int(partition)).first
        return held.contains(topic) && part?.missing.isEmpty == true
    }
}
