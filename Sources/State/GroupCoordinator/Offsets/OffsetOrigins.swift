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
    /// Nil unless a scan is running.
    private var scan: NameCursor?
    /// The groups with offsets in open transactions that the scan has yet to visit, in descending order of name.
    private var pendingGroups: [String] = []

    init(state: GroupShardState, history: OffsetHistoryRecorder) {
        self.state = state
        self.history = history
    }

    // MARK: - Commits

    /// Call this for each topic of a commit, before its offsets are logged.
    /// - Parameter id: the topic id in the request; zero if the request has only the name.
    /// - Returns: false if the topic has been deleted since the request was validated.
    func prepareCommit(to topic: String, id: KafkaUUID, of group: String, _ decision: inout GroupDecision) -> Bool {
        guard let current = state.catalog.topic(named: topic)?.id, id.isZero || id == current else { return false }
        if let origin = origin(of: topic, in: group), origin.topicID != current, origin.isDeleted(topic, in: state.catalog) {
            _ = removeOffsets(of: topic, from: group, &decision)
        }
        return true
    }

    /// Logs the origin of offsets that have none yet.
    func record(_ topic: String, of group: String, _ decision: inout GroupDecision) {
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

    /// Has all offsets compared with the metadata by a scan that begins in the next turn, or when the current one ends.
    package func scheduleScan() { isScanDue = !state.image.groups.isEmpty || !state.image.transactional.offsets.isEmpty }

    func resign() {
        isScanDue = false
        scan = nil
        pendingGroups = []
    }

    var nextDeadline: Instant? { isScanDue || scan != nil ? Instant(nanoseconds: .min) : nil }

    /// Scans a slice of the groups, and removes about `GroupLimits.offsetsRemovedMax` offsets. It also gives an origin to offsets from
    /// before the feature level.
    func timePassed(_ decision: inout GroupDecision) {
        if isScanDue, scan == nil {
            isScanDue = false
            scan = NameCursor()
            pendingGroups = state.image.transactional.offsets.names.reversed()
        }
        guard var cursor = scan else { return }
        var budget = state.limits.offsetsRemovedMax
        var steps = NameCursor.stepsPerTurn
        while budget > 0, steps > 0, let group = pendingGroups.popLast() ?? cursor.next(in: state.image.groups) {
            steps -= state.image.scanSteps(of: group)
            for topic in Set(tables(of: group).flatMap(\.topics).filter(isOutdated).map(\.name)).sorted() {
                if origin(of: topic, in: group)?.isDeleted(topic, in: state.catalog) == true {
                    budget -= removeOffsets(of: topic, from: group, &decision)
                } else {
                    budget -= 1
                    record(topic, of: group, &decision)
                }
            }
        }
        scan = pendingGroups.isEmpty && cursor.peek(in: state.image.groups) == nil ? nil : cursor
    }

    private func isOutdated(_ topic: OffsetTable.Topic) -> Bool {
        guard topic.origin == nil else { return topic.isDeleted(in: state.catalog) }
        guard let current = state.catalog.topic(named: topic.name) else { return false }
        // Offsets that are older than the topic are left to `OffsetCleaner`.
        return topic.partitions.contains { $0.offset.committedAt.milliseconds >= current.id.milliseconds ?? .min }
    }
}
