import Environment
import KafkaProtocol

/// A consumer group (KIP-848) or a streams group whose rebalance has stalled for `GroupLimits.rebalanceStallMax`.
package struct StalledRebalance: Equatable, Sendable {
    package enum Cause: Equatable, Sendable {
        /// The group is `Assigning`: the coordinator has not computed a target assignment.
        case noTarget
        /// The group is `Reconciling`, and this member has not revoked its partitions or has not rejoined.
        case notRevoked(member: String)
        /// The group is `Reconciling`, and this member does not have its target.
        case notReconciled(member: String)
        /// A streams group is `NotReady`, for this reason.
        case notReady(String)
    }

    package var group: String
    package var cause: Cause
}

/// Finds the rebalances of a shard that have stalled. It looks only at groups that may be rebalancing.
struct RebalanceWatch {
    /// For each group, when it began to wait for a target, or for its members to reach the last one.
    private var waitingSince = NameTable<Instant>()

    mutating func beginWait(of group: String, at now: Instant) { waitingSince[group] = now }

    mutating func forget(_ group: String) { waitingSince[group] = nil }

    /// Sorted by name.
    mutating func stalled(among live: NameTable<LiveConsumerGroup>, for stallMax: Duration, at now: Instant) -> [StalledRebalance] {
        var stalled: [StalledRebalance] = []
        for (name, since) in waitingSince.inOrder {
            guard let group = live[name], !group.logged.isStable else {
                forget(name)
                continue
            }
            // Each new target begins a new wait, so a member's own wait can be longer than its group's.
            var cause = Self.slowMember(of: group, for: stallMax, at: now).map { StalledRebalance.Cause.notRevoked(member: $0) }
            if now - since >= stallMax { cause = group.logged.hasCurrentTarget ? cause ?? Self.unreconciled(in: group) : .noTarget }
            if let cause { stalled.append(StalledRebalance(group: name, cause: cause)) }
        }
        return stalled
    }

    private static func slowMember(of group: LiveConsumerGroup, for stallMax: Duration, at now: Instant) -> String? {
        let slow = group.members.unordered.filter { member in
            member.rebalanceDeadline.map { group.logged(member).info.rebalanceTimeout - ($0.at - now) >= stallMax } ?? false
        }
        return slow.map { Name($0.id) }.min()?.text
    }

    /// A static member that is away holds nothing up by itself. In a rolling restart, one is away all the time.
    private static func unreconciled(in group: LiveConsumerGroup) -> StalledRebalance.Cause? {
        let epoch = group.logged.assignmentEpoch
        let behind = group.logged.members.unordered.filter { !$0.isAway && !$0.isSettled(at: epoch) }
        return behind.map { Name($0.id) }.min().map { .notReconciled(member: $0.text) }
    }
}
