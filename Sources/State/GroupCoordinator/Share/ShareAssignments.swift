import Coordination
import Environment
import GroupAssignment
import KafkaProtocol

/// Keeps the assignment of one share group current.
///
/// The members of each subscription divide all of its partitions among themselves. An unresponsive member keeps its partitions, but does
/// not count, so that the others cover them.
struct ShareAssignments {
    /// A large group pauses after each assignment, so that a burst of joins shares a few, and the core stays free for other groups.
    private static let pausePerEntry: Duration = .microseconds(100)
    private static let pauseMax: Duration = .seconds(2)
    private static let unpacedEntriesMax = 256
    /// A subscription's partitions get fewer members than configured if the assignment would have more entries than this.
    private static let entriesMax = 50_000
    private static let memoryRetryPause: Duration = .seconds(5)

    let state: GroupShardState
    let group: LiveShareGroup

    func refresh(_ settings: ShareMemberSettings, _ decision: inout GroupDecision) {
        let hasNewEpoch = group.logged.epoch != group.logged.assignmentEpoch
        guard hasNewEpoch || group.needsAssignment || group.partitionMembersMin != settings.partitionMembersMin,
            group.noAssignmentBefore <= decision.now
        else { return }
        guard let plan = plan(membersMin: settings.partitionMembersMin) ?? plan(membersMin: 1) else {
            return group.noAssignmentBefore = decision.now + Self.memoryRetryPause
        }
        group.needsAssignment = false
        group.partitionMembersMin = settings.partitionMembersMin
        let pause = plan.entries > Self.unpacedEntriesMax ? min(Self.pausePerEntry * plan.entries, Self.pauseMax) : .zero
        group.noAssignmentBefore = decision.now + max(pause, plan.changes.isEmpty ? .zero : settings.timing.assignmentInterval)
        guard hasNewEpoch || !plan.changes.isEmpty else { return }
        if !hasNewEpoch { group.raiseEpoch(&decision) }
        group.log(.assignment(plan.changes), &decision)
        let epoch = group.logged.assignmentEpoch
        for change in plan.changes { group.members[change.member]?.assignedIn = epoch }
    }

    /// Nil if there is no memory for the assignment, which shows in the node's health.
    private func plan(membersMin: Int) -> (changes: [ConsumerChange.MemberTarget], entries: Int)? {
        let logged = group.logged
        var assignable = NameTable<[GroupTopicPartition]>()
        for (id, topic) in logged.topicsInOrder {
            assignable[topic.name, default: []] += topic.assignable.map { GroupTopicPartition(topic: id, partition: $0) }
        }
        let responsive = logged.members.inOrder.filter { group.members[$0.name]?.unresponsiveAt != nil }
        let cohorts = Dictionary(grouping: responsive) { $0.value.info.subscription }.sorted {
            Name($0.value[0].name) < Name($1.value[0].name)
        }
        let formerEntries = responsive.reduce(0) { $0 + $1.value.partitions.count }
        var changes: [ConsumerChange.MemberTarget] = []
        var entries = 0
        for (subscription, members) in cohorts {
            let partitions = subscription.names.flatMap { assignable[$0.text] ?? [] }.sorted()
            let numbers = Dictionary(zip(partitions, 0...)) { first, _ in first }
            let assigned = ShareAssignor.assign(
                partitions: partitions.count, current: members.map { $0.value.partitions.compactMap { numbers[$0] } },
                membersMin: min(membersMin, Self.entriesMax / max(1, partitions.count)))
            for (member, indexes) in zip(members, assigned) {
                let target = indexes.map { partitions[$0] }
                entries += target.count
                if target != member.value.partitions {
                    changes.append(ConsumerChange.MemberTarget(member: member.name, partitions: target))
                }
            }
            // Checking after each subscription also bounds the work.
            guard state.memory.shard.admits((entries - formerEntries) * ShareMembership.partitionBytes, for: group.name, by: nil) else {
                return nil
            }
        }
        return (changes, entries + logged.members.count)
    }
}
