import Coordination
import Environment
import GroupAssignment
import KafkaProtocol

/// Admits members to consumer groups and removes them, whichever protocol they speak.
struct ConsumerRoster {
    let state: GroupShardState
    let table: ConsumerGroupTable
    let planner: TargetPlanner
    let migration: GroupMigration

    // MARK: - Joining

    /// Checks that the group has a place for one more member.
    func checkPlace(among members: Int) throws(MemberRefusal) {
        let limit = min(state.catalog.settings.membersMax, state.limits.parkedMax)
        guard members >= limit else { return }
        throw MemberRefusal(.groupMaxSizeReached, "The group has reached its maximum size of \(limit) members.")
    }

    /// Checks the limits on what a member adds to its group. A member that changes nothing adds nothing.
    /// - Parameter former: the member so far, or the static member that it replaces.
    func checkRoom(
        for info: ConsumerMemberInfo, id: String, replacing former: ConsumerMember?, in name: String, from client: GroupClient
    ) throws(MemberRefusal) {
        let logged = table.live[name]?.logged
        if let pattern = info.subscription.pattern, let index = logged?.index, index.expressions[pattern.expression.text] == nil {
            // Each expression is matched against every topic, on a worker thread that all groups share.
            let staying = index.subscriptions.filter { $0.value > 1 || $0.key != former?.info.subscription }.compactMap(\.key.pattern)
            let sizes = Dictionary(staying.map { ($0.expression, Int($0.size)) }, uniquingKeysWith: max)
            let total = sizes.values.reduce(Int(pattern.size), +)
            guard sizes.count < state.limits.expressionsMax, total <= 2 * TopicExpression.maximumSize else {
                throw MemberRefusal(.groupMaxSizeReached, "The group has too many regular expressions, or too large ones.")
            }
        }
        // The metadata of the classic members must fit one log entry if the group becomes classic (KAFKA-20845).
        let added = (info.classic?.metadataBytes ?? 0) - (former?.info.classic?.metadataBytes ?? 0)
        guard added <= 0 || added + (logged?.index.classicMetadataBytes ?? 0) <= state.limits.groupMetadataBytesMax else {
            throw MemberRefusal(.groupMaxSizeReached, "The metadata of the group's classic members is too large.")
        }
        var growth = info.footprint(id: id) - (former.map { $0.info.footprint(id: $0.id) } ?? 0)
        if logged?.index.subscriptions[info.subscription] == nil {
            growth += info.subscription.footprint + bytesAdded(by: info.subscription, to: logged)
            if let given = former?.info.subscription, logged?.index.subscriptions[given] == 1 { growth -= given.footprint }
        }
        // Other groups may have used the memory up. That can pass, so the code must not be fatal to the client.
        guard state.memory.admits(growth, for: name, by: client) else {
            throw MemberRefusal(.coordinatorLoadInProgress, "The coordinator has no memory left for this group.")
        }
    }

    /// The memory that the named topics add to the group's target. ``TargetPlanner`` checks what expressions and later topics add.
    private func bytesAdded(by subscription: TopicSubscription, to logged: ConsumerMembership?) -> Int {
        let catalog = state.catalog
        return subscription.names.reduce(0) { sum, name in
            guard let topic = catalog.topic(named: name.text), logged?.topics[topic.id] == nil else { return sum }
            return sum + topic.footprint
        }
    }

    /// Adds or updates a member, and raises the group epoch if the member's topics have changed.
    /// - Parameter predecessor: the static member whose place it takes.
    func enroll(
        _ id: String, as info: ConsumerMemberInfo, replacing predecessor: LiveConsumer? = nil, in group: LiveConsumerGroup,
        reason: String? = nil, _ decision: inout GroupDecision
    ) -> LiveConsumer {
        if let predecessor { table.replace(predecessor, with: id, in: group, &decision) }
        let former = group.logged.members[id]?.info.subscription
        let member = table.set(info, of: id, in: group, &decision)
        if former.map({ $0 != info.subscription }) ?? !info.subscription.isEmpty {
            let kind: RebalanceCause.Kind = former == nil ? .memberJoined : predecessor == nil ? .metadataChanged : .staticReplaced
            table.raiseEpoch(of: group, [RebalanceCause(kind, of: group.logged(member), reason: reason)], &decision)
        }
        return member
    }

    // MARK: - Leaving

    /// Removes members that left, expired or were evicted. The group may be empty or classic afterwards.
    func remove(_ leavers: [(member: LiveConsumer, cause: RebalanceCause)], from group: LiveConsumerGroup, _ decision: inout GroupDecision)
    {
        guard !leavers.isEmpty else { return }
        let causes = leavers.map(\.cause)
        table.discard(leavers.map(\.member), from: group, &decision)
        if !group.members.isEmpty, migration.downgradeIfReady(group, after: causes, &decision) { return }
        table.raiseEpoch(of: group, causes, &decision)
        guard group.members.isEmpty else { return }
        planner.clearTarget(of: group, &decision)
        table.close(group)
    }

    /// Removes the member if one of its deadlines has passed.
    func expiryPassed(of member: LiveConsumer, in group: LiveConsumerGroup, _ decision: inout GroupDecision) {
        let logged = group.logged(member)
        let timeout = logged.info.rebalanceTimeout
        guard let (kind, waited) = member.checkExpiry(among: group.members, rebalanceTimeout: timeout, state.limits, at: decision.now)
        else {
            return table.armExpiry(of: member, in: group)
        }
        remove([(member, RebalanceCause(kind, of: logged, milliseconds: waited.milliseconds))], from: group, &decision)
    }
}
