import Coordination
import Environment
import KafkaProtocol

// Expiry of offsets (KIP-211). What expires is decided by the leader, by its clock and settings, and logged by name: replay asks no clock.
//
// Every `expiryInterval` all groups are looked at; those with something to expire are then worked off, so many offsets a turn.
extension ConsumerGroups {
    /// Begins to lead. Shards begin apart from each other, so that a node does not sweep all of them at once.
    func startUpkeep(at now: Instant) {
        let interval = settings.expiryInterval
        upkeep = OffsetUpkeep(expiry: .waiting(until: now + interval * Double.random(in: 0.5...1, using: &random)))
    }

    /// Does what time asks of offsets, within ``GroupLimits/offsetsRemovedMax``.
    func upkeepOffsets(_ decision: inout Decision<GroupRecord>) {
        var budget = limits.offsetsRemovedMax
        forgetOffsets(&budget, &decision)
        expireOffsets(&budget, &decision)
    }

    private func expireOffsets(_ budget: inout Int, _ decision: inout Decision<GroupRecord>) {
        if case .waiting(let until) = upkeep.expiry {
            guard until <= decision.now else { return }
            noticeDeletedTopics(at: decision.wallTime)
            upkeep.expiry = .sweeping(mutant == .expiryForgotten ? [] : groupsToExpire(at: decision.wallTime))
        }
        guard case .sweeping(var groups) = upkeep.expiry else { return }
        while budget > 0, let group = groups.last {
            let expired = expiredOffsets(of: group, at: decision.wallTime, atMost: budget)
            if !expired.isEmpty { log(.offsetsRemoved(expired), of: group, in: &decision) }
            if isForgotten(group, at: decision.wallTime, expired: !expired.isEmpty) { log(.deleted, of: group, in: &decision) }
            if expired.count < budget { groups.removeLast() }
            // Counted also when nothing was left to remove: looking is work, too.
            budget -= max(expired.count, 1)
        }
        upkeep.expiry = groups.isEmpty ? .waiting(until: decision.now + settings.expiryInterval) : .sweeping(groups)
    }

    /// In falling order of name: the last is the first to do. Looks at every offset; asks for members' subscriptions only later.
    private func groupsToExpire(at now: WallTime) -> [String] {
        var names: [String] = []
        for (name, group) in image.groups {
            guard let rule = expiryRule(of: name, group) else { continue }
            let isDue = group.offsets.topics.contains { topic in topic.partitions.contains { rule.isDue($0.offset, at: now) } }
            if isDue || isForgotten(name, at: now, expired: false) { names.append(name) }
        }
        return names.sorted { Name($0) > Name($1) }
    }

    private func expiredOffsets(of name: String, at now: WallTime, atMost count: Int) -> [GroupPartition] {
        guard let group = image.groups[name], let rule = expiryRule(of: name, group) else { return [] }
        let subscription = group.subscription
        var expired: [GroupPartition] = []
        for topic in group.offsets.topics where mutant == .expiryWhileMembers || !subscription.includes(topic.name) {
            for entry in topic.partitions
            where rule.isDue(entry.offset, at: now) && !image.transactional.has(name, topic.name, entry.partition) {
                if expired.count == count { return expired }
                expired.append(GroupPartition(topic: topic.name, partition: entry.partition))
            }
        }
        return expired
    }

    /// nil: nothing of the group expires now.
    private func expiryRule(of name: String, _ group: GroupImage) -> ExpiryRule? {
        let retention = settings.offsetsRetentionMilliseconds
        if isQuiet(name) {
            // A group of simple offsets never had members whose going could be counted from.
            return ExpiryRule(retentionMilliseconds: retention, countsFrom: group.protocolType == nil ? nil : group.emptySince)
        }
        // Never during a rebalance: who consumes what is not known then (KAFKA-13636).
        if mutant == .expiryWhileMembers || (isStable(name) && group.protocolType == "consumer") {
            return ExpiryRule(retentionMilliseconds: retention, countsFrom: nil)
        }
        return nil
    }

    /// Nothing is left of the group that anybody could ask for: no members, no offsets, and (unless an offset expired just now) for a while.
    private func isForgotten(_ name: String, at now: WallTime, expired: Bool) -> Bool {
        guard let group = image.groups[name], group.offsets.isEmpty, isQuiet(name), !image.transactional.has(name) else { return false }
        guard !expired, let since = group.emptySince else { return true }
        return now.milliseconds >= since.milliseconds.saturatingAdd(settings.expiryInterval.milliseconds)
    }
}

/// When an offset is old enough to go.
private struct ExpiryRule {
    let retentionMilliseconds: Int64
    /// When the group lost its last member; nil: the commit alone counts.
    let countsFrom: WallTime?

    /// An offset committed since the group was emptied (by an admin, say) is kept for the whole retention time; Kafka counts from the emptying.
    func isDue(_ offset: CommittedOffset, at now: WallTime) -> Bool {
        if let expiresAt = offset.expiresAt { return expiresAt <= now }
        let base = max(offset.committedAt, countsFrom ?? offset.committedAt)
        return now.milliseconds >= base.milliseconds.saturatingAdd(retentionMilliseconds)
    }
}
