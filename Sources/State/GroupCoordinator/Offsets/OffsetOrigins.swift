import Coordination
import Environment
import KafkaProtocol

/// Records the topic ids of one shard's offsets, and removes the offsets whose topic id no longer exists.
///
/// All offsets that a group has for a topic name, committed or pending, belong to one topic. A commit to a recreated topic first removes
/// those of its predecessor.
package final class OffsetOrigins {
    private let state: GroupShardState
    private let history: OffsetHistoryRecorder
    private var isScanDue = false
    /// The groups in which the last scan found work, in descending order of name.
    private var outdated: [String] = []

    init(state: GroupShardState, history: OffsetHistoryRecorder) {
        self.state = state
        self.history = history
    }

    // MARK: - Commits

    /// Call this for each topic of a commit, before its offsets are logged.
    /// - Parameter id: the topic id in the request; zero if the request has only the name.
    /// - Returns: false if the topic has been deleted since the request was validated.
    func prepareCommit(to topic: String, id: KafkaUUID, of group: String, _ decision: inout GroupDecision) -> Bool {
        guard decision.featureLevel >= .offsetTopicIDs else { return true }
        guard let current = state.catalog.topic(named: topic)?.id, id.isZero || id == current else { return false }
        if let origin = origin(of: topic, in: group), origin.topicID != current, origin.isDeleted(topic, in: state.catalog) {
            _ = removeOffsets(of: topic, from: group, &decision)
        }
        return true
    }

    /// Logs the origin of offsets that have none yet.
    func record(_ topic: String, of group: String, _ decision: inout GroupDecision) {
        guard decision.featureLevel >= .offsetTopicIDs else { return }
        let catalog = state.catalog
        let current = catalog.topic(named: topic).map { OffsetOrigin(topicID: $0.id, metadataVersion: catalog.version) }
        // The group's other offsets come first, because this node's metadata may lag.
        guard let origin = origin(of: topic, in: group) ?? current else { return }
        state.log(.offsetOrigin(origin, topic: topic), of: group, in: &decision)
    }

    private func origin(of topic: String, in group: String) -> OffsetOrigin? {
        state.image.groups[group]?.offsets[topic]?.origin
            ?? state.image.transactional.offsets[group]?.values.lazy.compactMap { $0[topic]?.origin }.first
    }

    /// The committed offsets and those of each open transaction.
    private func tables(of group: String) -> [OffsetTable] {
        [state.image.groups[group]?.offsets ?? OffsetTable()] + (state.image.transactional.offsets[group] ?? [:]).values
    }

    /// - Returns: the number of removed offsets.
    private func removeOffsets(of topic: String, from group: String, _ decision: inout GroupDecision) -> Int {
        let numbers = Set(tables(of: group).flatMap { $0[topic]?.partitions.map(\.partition) ?? [] })
        let partitions = numbers.sorted().map { GroupPartition(topic: topic, partition: $0) }
        let committed = partitions.filter { state.image.groups[group]?.offsets[topic, $0.partition] != nil }
        history.noteRemoval(.topicDeleted, of: committed, from: group, &decision)
        state.log(.offsetsRemoved(partitions), of: group, in: &decision)
        return partitions.count
    }

    // MARK: - Scans

    /// Has all offsets compared with the metadata in the next turn.
    package func scheduleScan() { isScanDue = !state.image.groups.isEmpty || !state.image.transactional.offsets.isEmpty }

    func resign() {
        isScanDue = false
        outdated = []
    }

    var nextDeadline: Instant? { isScanDue || !outdated.isEmpty ? Instant(nanoseconds: .min) : nil }

    /// Removes about `GroupLimits.offsetsRemovedMax` offsets. It also gives an origin to offsets from before the feature level.
    func timePassed(_ decision: inout GroupDecision) {
        if isScanDue, decision.featureLevel >= .offsetTopicIDs { outdated = outdatedGroups() }
        isScanDue = false
        var budget = state.limits.offsetsRemovedMax
        while budget > 0, let group = outdated.popLast() {
            budget -= 1
            for topic in Set(tables(of: group).flatMap(\.topics).filter(isOutdated).map(\.name)).sorted() {
                if origin(of: topic, in: group)?.isDeleted(topic, in: state.catalog) == true {
                    budget -= removeOffsets(of: topic, from: group, &decision)
                } else {
                    record(topic, of: group, &decision)
                }
            }
        }
    }

    private func isOutdated(_ topic: OffsetTable.Topic) -> Bool {
        guard topic.origin == nil else { return topic.isDeleted(in: state.catalog) }
        guard let current = state.catalog.topic(named: topic.name) else { return false }
        // Offsets that are older than the topic are left to `OffsetCleaner`.
        return topic.partitions.contains { $0.offset.committedAt.milliseconds >= current.id.milliseconds ?? .min }
    }

    private func outdatedGroups() -> [String] {
        var names = Set(state.image.transactional.offsets.map { Name($0.name) })
        for (name, group) in state.image.groups where group.offsets.topics.contains(where: isOutdated) { names.insert(Name(name)) }
        return names.sorted(by: >).map(\.text)
    }
}
