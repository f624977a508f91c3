package import Environment
import KafkaProtocol

/// The rules of the group coordinator. Replay does not assert them, because a violation there would stop every replica.
package enum GroupInvariants {
    /// Checks a record against the image that it is about to change.
    package static func check(_ record: GroupRecord, on image: GroupsImage, _ audit: inout InvariantAudit) {
        let membership = image.groups[record.group]?.membership
        let current = membership?.generation ?? 0
        switch record.change {
        case .generation(let generation):
            let isClassic = membership?.consumer == nil && membership?.share == nil && membership?.streams == nil
            audit.check(isClassic, "only a classic group may form a generation")
            audit.check(generation.number > current || current == .max, "a group's generation must increase until it wraps")
        case .assignment(let generation, _, _): audit.check(generation == current, "an assignment must be for the current generation")
        case .consumer(.epoch(let epoch)), .share(.epoch(let epoch)), .streams(.epoch(let epoch)):
            audit.check(epoch == Rebalancer.next(current), "a group epoch must increase by one")
        case .consumer(.progress(let id, let progress, _)):
            let member = membership?.consumer?.members[id]
            audit.check(member != nil, "only a member of a consumer group may hold its partitions")
            audit.check(
                progress.epoch == member?.progress.epoch || progress.epoch == membership?.consumer?.assignmentEpoch,
                "a member epoch may only move to the epoch of the target assignment")
        case .streams(.begun): audit.check(membership?.hasMembers != true, "a streams group may replace only a group without members")
        case .streams(.progress(let id, let progress)):
            let member = membership?.streams?.members[id]
            audit.check(
                member != nil && (progress.epoch == member?.progress.epoch || progress.epoch == membership?.streams?.assignmentEpoch),
                "the epoch of a streams group's member may only move to that of the target assignment")
        case .share(.created): audit.check(membership == nil, "a share group must not replace another group")
        case .share(.stateEpoch(let epoch, _)): audit.check(epoch > membership?.share?.stateEpoch ?? .max, "a state epoch must increase")
        case .share(.assignment(let changes)):
            let isConfirmed = changes.flatMap(\.partitions).allSatisfy {
                membership?.share?.topics[$0.topic]?.unconfirmed.containsSorted($0.partition) == false
            }
            audit.check(isConfirmed, "a share group may assign only partitions that have its delivery state")
        case .deleted:
            audit.check(membership?.hasMembers != true, "a group with members must not be deleted")
            audit.check(membership?.share?.topics.isEmpty != false, "a share group must outlive its delivery state")
        default: break
        }
    }

    /// Checks the pending image and the leader-only state between two decisions.
    package static func check(_ logic: ConsumerGroups, _ audit: inout InvariantAudit) {
        let classic = logic.classic.table.live
        let consumer = logic.consumer.table.live
        for (name, group) in logic.image.groups where group.membership.hasMembers {
            let share = logic.share.table.live[name]
            audit.check(
                share?.members.inOrder.map(\.name) == group.membership.share?.members.inOrder.map(\.name),
                "the leader must track exactly the logged members of a share group")
            let serving = [classic[name] != nil, consumer[name] != nil, share != nil, logic.streams.table.live[name] != nil]
            audit.check(serving.count { $0 } == 1, "exactly one protocol must serve a group with members")
            audit.check(group.membership.emptySince == nil, "a group with members must not count as empty for offset expiry")
        }
        audit.check(logic.image.index == GroupIndex(of: logic.image), "the index must follow from the image")
        for group in classic.unordered { check(group, &audit) }
        for group in consumer.unordered { check(group, &audit) }
        for group in logic.streams.table.live.unordered { check(group, &audit) }
    }

    private static func check(_ group: LiveStreamsGroup, _ audit: inout InvariantAudit) {
        let logged = group.logged
        audit.check(logged.members.names == group.members.names, "the leader must track exactly the logged members of a streams group")
        let members = Array(logged.members.unordered)
        let staticMembers = logged.members.inOrder.filter { $0.value.info.instanceID != nil }
        audit.check(
            staticMembers.count == logged.instances.count
                && staticMembers.allSatisfy { id, member in member.info.instanceID.flatMap { logged.instances[$0] } == id },
            "each instance id of a streams group must belong to exactly one member")
        let held = members.flatMap(\.held)
        let active = held.filter { !$0.isStandby }
        audit.check(Set(active).count == active.count, "no two members may hold the same active task")
        for threads in Dictionary(grouping: members, by: { Name($0.info.processID) }).values {
            let tasks = threads.flatMap(\.held).map(\.asActive)
            audit.check(Set(tasks).count == tasks.count, "no process may hold a task twice")
        }
        audit.check(
            group.holders.count == held.count
                && members.allSatisfy { member in member.held.allSatisfy { group.holders.blocks($0, in: member.info.processID) } },
            "the leader must know exactly which tasks are held")
        audit.check(
            logged.unsettled == members.count { !logged.isSettled($0) },
            "a streams group must count exactly the members that have not reached their targets")
    }

    private static func check(_ group: LiveGroup, _ audit: inout InvariantAudit) {
        let members = group.inOrder
        audit.check(
            members.count == group.members.count && members.allSatisfy { group.members[$0.id] === $0 },
            "a classic group must list each member once")
        audit.checkOrder(of: members, "a classic group must list its members in the order of their arrival") { $0.order < $1.order }
        audit.check(group.joined == members.count { $0.join != nil }, "a classic group must count exactly its parked JoinGroup requests")
        audit.check(
            group.unsynced == members.count(where: \.awaitsSync), "a classic group must count exactly its awaited SyncGroup requests")
        audit.check(group.instances.unordered.allSatisfy { group.members[$0] != nil }, "an instance id must belong to a member")
        switch group.phase {
        case .empty: audit.check(members.isEmpty, "an empty group must have no members")
        case .preparing: break
        case .completing, .stable: audit.check(group.joined == 0, "a JoinGroup request may wait only while a rebalance is being prepared")
        }
    }

    private static func check(_ group: LiveConsumerGroup, _ audit: inout InvariantAudit) {
        let logged = group.logged
        let members = Array(logged.members.unordered)
        audit.check(
            members.count == group.members.count && members.allSatisfy { group.members[$0.id] != nil },
            "the leader must track exactly the logged members of a consumer group")
        let held = members.flatMap { $0.progress.holdings.map(\.item) }
        let distinct = Set(held)
        audit.check(distinct.count == held.count, "no two members may hold the same partition")
        audit.check(distinct == group.heldPartitions, "the leader must know exactly which partitions are held")
        audit.check(
            logged.index.unsettled == members.count { !$0.isSettled(at: logged.assignmentEpoch) },
            "a consumer group must count exactly the members that have not reached their targets")
        audit.check(
            group.heldHeartbeats == group.members.unordered.count { $0.held != nil },
            "a consumer group must count exactly its held heartbeats")
    }
}
