import Coordination
package import Environment
import KafkaProtocol

// Offsets without a topic id are attributed to a topic by their commit time. `OffsetOrigins` handles all others.
extension OffsetCleaner {
    /// Removes the committed offsets of deleted topics. More than ``GroupLimits/offsetsRemovedMax`` offsets take several turns.
    ///
    /// - Parameter topics: maps each topic to a cutoff time. Offsets committed after it belong to a new topic of the same name.
    package func topicsDeleted(_ topics: [String: WallTime], _ decision: inout GroupDecision) {
        guard !topics.isEmpty else { return }
        var groups: [String] = []
        for (name, group) in state.image.groups where group.offsets.topics.contains(where: { $0.origin == nil && topics[$0.name] != nil }) {
            groups.append(name)
        }
        guard !groups.isEmpty else { return }
        groups.sort { Name($0) > Name($1) }
        deletions.append(TopicDeletion(topics: topics, groups: groups))
        var budget = state.limits.offsetsRemovedMax
        removeOffsetsOfDeletedTopics(&budget, &decision)
    }

    /// Whether any group of this shard has offsets without a topic id for one of the topics.
    package func hasOffsets(ofAny topics: Set<String>) -> Bool {
        !topics.isEmpty && state.image.groups.contains { $0.1.offsets.topics.contains { $0.origin == nil && topics.contains($0.name) } }
    }

    /// Continues the removals that ``topicsDeleted(_:_:)`` began.
    func removeOffsetsOfDeletedTopics(_ budget: inout Int, _ decision: inout GroupDecision) {
        while budget > 0, let deletion = deletions.first {
            guard let group = deletion.groups.last else {
                deletions.removeFirst()
                continue
            }
            let removed = offsets(of: group, in: deletion, atMost: budget)
            history.noteRemoval(.topicDeleted, of: removed, from: group, &decision)
            if !removed.isEmpty { state.log(.offsetsRemoved(removed), of: group, in: &decision) }
            if removed.count < budget { deletions[0].groups.removeLast() }
            // A group with nothing to remove also uses budget, because scanning it takes time.
            budget -= max(removed.count, 1)
        }
        if deletions.first?.groups.isEmpty == true { deletions.removeFirst() }
    }

    /// A shard learns of a topic's deletion only once. This finds the offsets that remain if the shard had no leader then, or if the leader
    /// did not finish. Only the controller can tell a deleted topic from one that this node has not learned of yet.
    func queryUnknownTopics(in topics: any TopicView, _ decision: inout GroupDecision) {
        var unknown: Set<String> = []
        for (_, group) in state.image.groups {
            for topic in group.offsets.topics where topic.origin == nil && !topics.hasTopic(topic.name) { unknown.insert(topic.name) }
        }
        if !unknown.isEmpty { decision.emitImmediately(.findDeletedTopics(unknown, at: decision.wallTime)) }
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
