import Coordination
import Environment
import KafkaProtocol

/// Moves the members of consumer groups towards their targets. A member moves only while one of its requests is open, so that the response
/// can report the step.
struct MemberReconciler {
    let state: GroupShardState
    let table: ConsumerGroupTable

    /// Takes the member's next step, if it has one.
    /// - Parameter owned: the partitions that the member says it owns; nil if it does not say.
    func advance(_ member: LiveConsumer, in group: LiveConsumerGroup, owned: Set<GroupTopicPartition>?, _ decision: inout GroupDecision) {
        let logged = group.logged(member)
        let progress = nextStep(of: logged, in: group, owned: owned)
        guard progress != logged.progress || logged.isAway else { return noteIfStable(group, after: member, &decision) }
        table.set(progress, of: member, in: group, &decision)
        noteIfStable(group, after: member, &decision)
        // A classic member's deadline follows its JoinGroup and SyncGroup requests instead.
        guard logged.info.classic == nil else { return }
        if progress.revoking.isEmpty {
            member.rebalanceDeadline = nil
        } else if progress.revoking != logged.progress.revoking {
            member.rebalanceDeadline = (decision.now + logged.info.rebalanceTimeout, .notRevoked)
            table.armExpiry(of: member, in: group)
        }
    }

    /// Whether the member has a step to take. A classic member must rejoin to take it.
    func hasStep(for member: ConsumerMember, in group: LiveConsumerGroup) -> Bool {
        !member.progress.revoking.isEmpty || nextStep(of: member, in: group, owned: nil) != member.progress
    }

    private func nextStep(
        of member: ConsumerMember, in group: LiveConsumerGroup, owned: Set<GroupTopicPartition>?
    ) -> Reconciliation<GroupTopicPartition> {
        let membership = group.logged
        let epoch = membership.assignmentEpoch
        if membership.hasCurrentTarget, member.progress.hasReached(member.target, epoch: epoch) { return member.progress }
        let subscription = member.info.subscription
        func isNamed(_ partition: GroupTopicPartition) -> Bool {
            membership.topics[partition.topic].map { subscription.names.containsSorted(Name($0.name)) } ?? false
        }
        // An outdated target may have topics that the member has unsubscribed from (KAFKA-19431).
        let target = membership.hasCurrentTarget || subscription.pattern != nil ? member.target : member.target.filter(isNamed)
        var next = member.progress.advanced(to: target, epoch: epoch, owned: owned) { group.heldPartitions.contains($0) }
        guard !next.revoking.isEmpty else { return next }
        // A member that is revoking loses unsubscribed topics at once. Any topic of the group may match its expression.
        next.alsoRevoke { subscription.pattern == nil ? !isNamed($0) : membership.topics[$0.topic] == nil }
        return next
    }

    /// Completes the last entry of the rebalance history when the last member has reached the target.
    private func noteIfStable(_ group: LiveConsumerGroup, after member: LiveConsumer, _ decision: inout GroupDecision) {
        guard group.logged.isStable, let fact = group.logged.history.last, fact.syncMilliseconds == nil,
            fact.generation == group.logged.epoch, fact.members > 0
        else { return }
        let took = fact.millisecondsSinceTarget(at: decision.wallTime)
        table.log(.settled(milliseconds: took, lastMember: member.id), of: group, &decision)
    }
}
