import Coordination
import Environment
import KafkaProtocol

// Expiry of offsets (KIP-211). What expires is decided by the leader, by its clock and settings, and logged by name: replay asks no clock.
//
// Every `expiryInterval` all groups are looked at; those with something to expire are then worked off, so many offsets a turn.
extension OffsetCleaner {
    func expireOffsets(_ budget: inout Int, topics: any TopicView, _ decision: inout GroupDecision) {
        if case .waiting(let until) = expiry {
            guard until <= decision.now else { return }
            queryUnknownTopics(in: topics, &decision)
            expiry = .sweeping(state.mutant == .expiryForgotten ? [] : groupsToExpire(at: decision.wallTime))
        }
        guard case .sweeping(var groups) = expiry else { return }
        while budget > 0, let group = groups.last {
            let expired = expiredOffsets(of: group, at: decision.wallTime, atMost: budget)
            if !expired.isEmpty { state.log(.offsetsRemoved(expired), of: group, in: &decision) }
            if isForgotten(group, at: decision.wallTime, expired: !expired.isEmpty) { state.log(.deleted, of: group, in: &decision) }
            if expired.count < budget { groups.removeLast() }
            // Counted also when nothing was left to remove: looking is work, too.
            budget -= max(expired.count, 1)
        }
        expiry = groups.isEmpty ? .waiting(until: decision.now + state.settings.expiryInterval) : .sweeping(groups)
    }

    /// In falling order of name: the last is the first to do. Looks at every offset; asks for members' subscriptions only later.
    private func groupsToExpire(at now: WallTime) -> [String] {
        var names: [String] = []
        for (name, group) in state.image.groups {
            guard let rule = expiryRule(of: name, group) else { continue }
            let isDue = group.offsets.topics.contains { topic in topic.partitions.contains { rule.isDue($0.offset, at: now) } }
            if isDue || isForgotten(name, at: now, expired: false) { names.append(name) }
        }
        return names.sorted { Name($0) > Name($1) }
    }

    private func expiredOffsets(of name: String, at now: WallTime, atMost count: Int) -> [GroupPartition] {
        guard let group = state.image.groups[name], let rule = expiryRule(of: name, group) else { return [] }
        let subscription = group.membership.subscription
        var expired: [GroupPartition] = []
        for topic in group.offsets.topics where state.mutant == .expiryWhileMembers || !subscription.includes(topic.name) {
            for entry in topic.partitions
            where rule.isDue(entry.offset, at: now) && !state.image.transactional.has(name, topic.name, entry.partition) {
                if expired.count == count { return expired }
                expired.append(GroupPartition(topic: topic.name, partition: entry.partition))
            }
        }
        return expired
    }

    /// nil: nothing of the group expires now.
    private func expiryRule(of name: String, _ group: GroupImage) -> ExpiryRule? {
        let retention = state.settings.offsetsRetentionMilliseconds
        switch memberships.offsetExpiry(of: name, group.membership) {
        case .suspended: return state.mutant == .expiryWhileMembers ? ExpiryRule(retentionMilliseconds: retention, countsFrom: nil) : nil
        case .sinceCommit: return ExpiryRule(retentionMilliseconds: retention, countsFrom: nil)
        case .sinceEmpty(let time): return ExpiryRule(retentionMilliseconds: retention, countsFrom: time)
        }
    }

    /// Nothing is left of the group that anybody could ask for: no members, no offsets, and (unless an offset expired just now) for a while.
    private func isForgotten(_ name: String, at now: WallTime, expired: Bool) -> Bool {
        guard let group = state.image.groups[name], group.offsets.isEmpty, memberships.isEmpty(name), !state.image.transactional.has(name)
        else { return false }
        guard !expired, let since = group.membership.emptySince else { return true }
        return now.milliseconds >= since.milliseconds.saturatingAdd(state.settings.expiryInterval.milliseconds)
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
