import Coordination
import Environment
import KafkaProtocol

/// Serves the requests about the committed offsets of one shard's groups. Its extensions have the requests.
///
/// It does not know which protocol a group uses. It learns about members only from ``Memberships`` and ``GroupMembership``.
package final class OffsetManager {
    /// Removes the offsets that have expired or whose topic was deleted.
    package let cleaner: OffsetCleaner
    package let origins: OffsetOrigins
    let history: OffsetHistoryRecorder
    let state: GroupShardState
    let memberships: Memberships
    /// By producer id.
    var earlyOffsets: [Int64: [EarlyOffsets]] = [:]
    /// None of ``earlyOffsets`` times out before then.
    var earlyOffsetsDue: Instant?
    private let exports: Bool

    /// - Parameter exports: whether to track which groups have offsets that are not yet copied to tiered storage.
    init(state: GroupShardState, memberships: Memberships, exports: Bool) {
        self.state = state
        self.memberships = memberships
        self.exports = exports
        history = OffsetHistoryRecorder(state: state)
        origins = OffsetOrigins(state: state, history: history)
        cleaner = OffsetCleaner(state: state, memberships: memberships, history: history, origins: origins)
    }

    func lead(at now: Instant) {
        cleaner.start(at: now)
        history.lead(at: now)
        // A topic may have been deleted while the shard had no leader.
        if state.image.featureLevel >= .offsetTopicIDs { origins.scheduleScan() }
        if exports { state.uncopied = UncopiedGroups() }
    }

    func resign(_ error: CoordinatorError) {
        failEarlyOffsets(error)
        cleaner.stop()
        origins.resign()
        history.resign()
    }

    var nextDeadline: Instant? {
        origins.nextDeadline ?? Instant.earliest(Instant.earliest(earlyOffsetsDue, history.nextDeadline), cleaner.nextDeadline)
    }

    func timePassed(topics: any TopicView, _ decision: inout GroupDecision) {
        cleaner.timePassed(topics: topics, &decision)
        origins.timePassed(&decision)
        history.timePassed(&decision)
        failEarlyOffsets(.overloaded, dueBy: decision.now)
    }

    // MARK: - Export to tiered storage

    /// Takes the groups whose offsets have changed under this leader, and have to be copied.
    /// - Parameter committed: the shard's committed image. A group with uncommitted changes stays listed, to be copied again.
    package func takeUncopied(_ committed: GroupsImage) -> [String] {
        let groups = state.uncopied?.take() ?? []
        for group in groups where committed.groups[group]?.offsets ?? OffsetTable() != offsetTable(of: group) {
            state.uncopied?.note(group)
        }
        return groups
    }

    /// Lists a group again after its copy has failed.
    package func copyAgain(_ group: String) { state.uncopied?.note(group) }
}
