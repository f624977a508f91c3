import Coordination
import Environment
import KafkaProtocol

/// Removes the committed offsets that have expired or whose topic was deleted, a limited number in each turn.
///
/// Only the leader knows what is left to do. The log has just the removals.
package final class OffsetCleaner {
    enum Expiry {
        /// Waits for the next scan of all groups.
        case waiting(until: Instant)
        /// - `unknownTopics`: those that this node does not know, among the offsets without a topic id that the scan has passed.
        case sweeping(NameCursor, unknownTopics: Set<String>)
    }

    /// Deleted topics, and the position of the scan for their offsets.
    struct TopicDeletion {
        /// Offsets committed up to this time are removed. Later ones belong to a new topic of the same name.
        let topics: [String: WallTime]
        var scan = NameCursor()
    }

    let state: GroupShardState
    let memberships: Memberships
    let history: OffsetHistoryRecorder
    let origins: OffsetOrigins
    /// Nil if this node does not lead.
    var expiry: Expiry?
    /// The oldest first.
    var deletions: [TopicDeletion] = []

    init(state: GroupShardState, memberships: Memberships, history: OffsetHistoryRecorder, origins: OffsetOrigins) {
        self.state = state
        self.memberships = memberships
        self.history = history
        self.origins = origins
    }

    /// The first scan is at a random time, so that a node does not scan all of its shards at once.
    func start(at now: Instant) {
        let interval = state.settings.expiryInterval
        expiry = .waiting(until: now + interval * Double.random(in: 0.5...1, using: &state.random))
        deletions = []
    }

    func stop() {
        expiry = nil
        deletions = []
    }

    var nextDeadline: Instant? {
        if state.image.groups.isEmpty { return nil }
        if !deletions.isEmpty { return Self.atOnce }
        return switch expiry {
        case .waiting(let until): until
        case .sweeping: Self.atOnce
        case nil: nil
        }
    }

    /// Continues each scan by one slice, and removes at most `GroupLimits.offsetsRemovedMax` offsets.
    func timePassed(topics: any TopicView, _ decision: inout GroupDecision) {
        var budget = state.limits.offsetsRemovedMax
        removeOffsetsOfDeletedTopics(&budget, &decision)
        expireOffsets(&budget, topics: topics, &decision)
    }

    private static let atOnce = Instant(nanoseconds: .min)
}
