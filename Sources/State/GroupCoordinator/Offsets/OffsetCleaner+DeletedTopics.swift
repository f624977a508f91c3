import Coordination
package import Environment
import KafkaProtocol

// Offsets without a topic id are attributed to a topic by their commit time. `OffsetOrigins` handles all others.
extension OffsetCleaner {
    /// Removes the committed offsets of deleted topics. Many groups or offsets take several turns.
    ///
    /// - Parameter topics: maps each topic to a cutoff time. Offsets committed after it belong to a new topic of the same name.
    package func topicsDeleted(_ topics: [String: WallTime], _ decision: inout GroupDecision) {
        guard mayHaveOffsets(ofAny: Set(topics.keys)) else { return }
        deletions.append(TopicDeletion(topics: topics))
        var budget = state.limits.offsetsRemovedMax
        removeOffsetsOfDeletedTopics(&budget, &decision)
    }

    /// Whether a group of this shard has offsets without a topic id for one of the topics. Also true if it takes a scan to find out.
    package func mayHaveOffsets(ofAny topics: Set<String>) -> Bool {
        guard !topics.isEmpty else { return false }
        return state.image.groups.count > NameCursor.stepsPerTurn
            || state.image.groups.contains { $0.value.offsets.topics.contains { $0.origin == nil && topics.contains($0.name) } }
    }

    /// Continues the removals that ``topicsDeleted(_:_:)`` began.
    func removeOffsetsOfDeletedTopics(_ budget: inout Int, _ decision: inout GroupDecision) {
        var steps = NameCursor.stepsPerTurn
        while let deletion = deletions.first {
            guard let group = deletion.scan.peek(in: state.image.groups) else {
                deletions.removeFirst()
                continue
            }
            guard budget > 0, steps > 0 else { return }
            steps -= state.image.scanSteps(of: group)
            let removed = offsets(of: group, in: deletion, atMost: budget)
            history.noteRemoval(.topicDeleted, of: removed, from: group, &decision)
            if !removed.isEmpty { state.log(.offsetsRemoved(removed), of: group, in: &decision) }
            if removed.count < budget { deletions[0].scan.pass(group) }
            budget -= removed.count
        }
    }

    /// A shard learns of a topic's deletion only once. This finds the offsets that remain if the shard had no leader then, or if the leader
    /// did not finish. Only the controller can tell a deleted topic from one that this node has not learned of yet.
    func unknownTopics(of group: String, in topics: any TopicView) -> [String] {
        (state.image.groups[group]?.offsets.topics ?? []).filter { $0.origin == nil && !topics.hasTopic($0.name) }.map(\.name)
    }

    private func offsets(of group: String, in deletion: TopicDeletion, atMost count: Int) -> [GroupPartition] {
        var found: [GroupPartition] = []
        for topic in state.image.groups[group]?.offsets.topics ?? [] {
            guard topic.origin == nil, let end = deletion.topics[topic.name] else { continue }
            for entry in topic.partitions where entry.offset.committedAt <= end {
                if found.count == count { return found }
                found.append(GroupPartition(topic: topic.name, partition: entry.partition))
            }
        }
        return found
    }
}
