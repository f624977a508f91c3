import Coordination
import Environment
import KafkaProtocol

// Offset expiry (KIP-211). The leader decides what expires, using its own clock and settings. It logs the expired partitions explicitly, so
// replay needs no clock.
//
// All groups are scanned every `expiryInterval`. The expired offsets are then removed, a limited number in each turn.
extension OffsetCleaner {
    func expireOffsets(_ budget: inout Int, topics: any TopicView, _ decision: inout GroupDecision) {
        if case .waiting(let until) = expiry {
            guard until <= decision.now else { return }
            origins.scheduleScan()
            queryUnknownTopics(in: topics, &decision)
            expiry = .sweeping(groupsToExpire(at: decision.expiryTime, decision.corrections))
        }
        guard case .sweeping(var groups) = expiry else { return }
        while budget > 0, let group = groups.last {
            let expired = expiredOffsets(of: group, at: decision.expiryTime, decision.corrections, atMost: budget)
            history.noteRemoval(.expired, of: expired, from: group, &decision)
            if !expired.isEmpty { state.log(.offsetsRemoved(expired), of: group, in: &decision) }
            if isForgotten(group, at: decision.expiryTime, expired: !expired.isEmpty) { state.log(.deleted, of: group, in: &decision) }
            if expired.count < budget { groups.removeLast() }
            // A group with nothing to remove also uses budget, because scanning it takes time.
            budget -= max(expired.count, 1)
        }
        expiry = groups.isEmpty ? .waiting(until: decision.now + state.settings.expiryInterval) : .sweeping(groups)
    }

    /// The candidates for expiry, in descending order of name, since they are taken from the end. Subscriptions are checked later.
    private func groupsToExpire(at now: WallTime, _ corrections: ClockCorrections) -> [String] {
        var names: [String] = []
        for (name, group) in state.image.groups {
            guard let rule = expiryRule(of: name, group, corrections) else { continue }
            let isDue = group.offsets.topics.contains { topic in topic.partitions.contains { rule.isDue($0.offset, at: now) } }
            if isDue || isForgotten(name, at: now, expired: false) { names.append(name) }
        }
        return names.sorted { Name($0) > Name($1) }
    }

    private func expiredOffsets(of name: String, at now: WallTime, _ corrections: ClockCorrections, atMost count: Int) -> [GroupPartition] {
        guard let group = state.image.groups[name], let rule = expiryRule(of: name, group, corrections) else { return [] }
        let subscription = group.membership.subscription
        var expired: [GroupPartition] = []
        for topic in group.offsets.topics where !subscription.includes(topic.name) {
            if topic.origin != nil, state.catalog.mirrorsOffsets(of: name, in: topic.name) { continue }
            for entry in topic.partitions
            where rule.isDue(entry.offset, at: now) && !state.image.transactional.has(name, topic.name, entry.partition) {
                if expired.count == count { return expired }
                expired.append(GroupPartition(topic: topic.name, partition: entry.partition))
            }
        }
        return expired
    }

    /// Nil if none of the group's offsets may expire now.
    private func expiryRule(of name: String, _ group: GroupImage, _ corrections: ClockCorrections) -> ExpiryRule? {
        let retention = state.settings.offsetsRetentionMilliseconds
        switch memberships.offsetExpiry(of: name, group.membership) {
        case .suspended: return nil
        case .sinceCommit: return ExpiryRule(retentionMilliseconds: retention, countsFrom: nil, corrections: corrections)
        case .sinceEmpty(let time): return ExpiryRule(retentionMilliseconds: retention, countsFrom: time, corrections: corrections)
        }
    }

    /// Whether the group can be deleted: it has no members and no offsets. Unless an offset has just expired, it must also have been empty
    /// for one `expiryInterval`.
    private func isForgotten(_ name: String, at now: WallTime, expired: Bool) -> Bool {
        guard let group = state.image.groups[name], group.offsets.isEmpty, memberships.isEmpty(name), !state.image.transactional.has(name)
        else { return false }
        guard !expired, let since = group.membership.emptySince else { return true }
        return now.milliseconds >= since.milliseconds.saturatingAdd(state.settings.expiryInterval.milliseconds)
    }
}

/// Decides when an offset expires.
private struct ExpiryRule {
    let retentionMilliseconds: Int64
    /// When the group lost its last member; nil if retention counts from the commit only.
    let countsFrom: WallTime?
    let corrections: ClockCorrections

    /// An offset committed after the group became empty, for example by an admin, is kept for the full retention time. Kafka instead counts
    /// from when the group became empty.
    func isDue(_ offset: CommittedOffset, at now: WallTime) -> Bool {
        if let expiresAt = offset.expiresAt {
            return corrections.actualDeadline(expiresAt.milliseconds, setAt: offset.committedAt.milliseconds) <= now.milliseconds
        }
        let base = max(corrections.actualTime(of: offset.committedAt), corrections.actualTime(of: countsFrom ?? offset.committedAt))
        return now.milliseconds >= base.milliseconds.saturatingAdd(retentionMilliseconds)
    }
}
