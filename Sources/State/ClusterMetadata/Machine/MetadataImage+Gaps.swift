import Coordination
import Environment
import KafkaProtocol
package import Raft

extension MetadataImage {
    /// Prepares the entries that follow this image for replay although some between them are lost. See
    /// ``StateMachine/bridgeGaps(in:after:)``.
    ///
    /// A command whose target is missing changes nothing. Only a few others would make the wrong records appear under a name.
    package func bridgeGaps(in entries: [LogEntry], after applied: LogIndex) -> [LogEntry] {
        let entries = Self.withoutReplacedCreations(entries)
        var bridged = entries.prefix(consecutiveAfter: applied)
        let afterGap = entries[bridged.count...]
        var image = self
        for command in bridged.compactMap(Self.command) { image.replay(command) }
        // The topics that may lack partitions. Raft groups are numbered without gaps, so a skipped number shows that some are lost.
        var incomplete = Set<KafkaUUID>()
        for entry in afterGap {
            guard let command = Self.command(in: entry) else { continue }
            switch command {
            case .createTopic(let topic):
                if image.skipsGroups(before: topic.partitions) { incomplete.formUnion(image.topicNames.keys) }
                // The name was free, so the deletion of its earlier topic is lost.
                if let earlier = image.topics[topic.name], earlier.id != topic.id {
                    let deletion = MetadataCommand.deleteTopic(id: earlier.id)
                    bridged.append(entry.with(payload: deletion.encoded(at: image.featureLevel)))
                    image.replay(deletion)
                }
            case .addPartitions(let id, let partitions):
                if image.skipsGroups(before: partitions) { incomplete.formUnion(image.topicNames.keys) }
                // These would take the numbers of the lost partitions.
                if incomplete.contains(id) { continue }
            default: break
            }
            bridged.append(entry)
            image.replay(command)
        }
        return bridged
    }

    /// A command was never committed if a later leader gave its Raft groups to other partitions. Nor was the rest of its term.
    private static func withoutReplacedCreations(_ entries: [LogEntry]) -> [LogEntry] {
        var creators: [RaftGroupID: LogPosition] = [:]
        var firstReplaced: [Term: LogIndex] = [:]
        for entry in entries {
            for partition in command(in: entry).map(newPartitions) ?? [] {
                guard let earlier = creators.updateValue(entry.position, forKey: partition.group), earlier.term < entry.term else {
                    continue
                }
                firstReplaced[earlier.term] = min(earlier.index, firstReplaced[earlier.term] ?? earlier.index)
            }
        }
        return entries.filter { entry in firstReplaced[entry.term].map { entry.index < $0 } ?? true }
    }

    private static func newPartitions(of command: MetadataCommand) -> [PartitionRecord] {
        switch command {
        case .createTopic(let topic): topic.partitions
        case .addPartitions(_, let partitions): partitions
        case .mirror(.replacePartition(_, _, let partition)): [partition]
        default: []
        }
    }

    private func skipsGroups(before partitions: [PartitionRecord]) -> Bool { partitions.allSatisfy { $0.group > nextGroup } }

    private static func command(in entry: LogEntry) -> MetadataCommand? {
        guard entry.kind == .normal else { return nil }
        do throws(EntryCodingError) { return try MetadataCommand(decoding: entry.payload) } catch { return nil }
    }
}
