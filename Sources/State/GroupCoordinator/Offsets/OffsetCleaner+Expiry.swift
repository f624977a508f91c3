import Coordination
import Environment
import KafkaProtocol

// Offset expiry (KIP-211). The leader decides what expires, using its own clock and settings. It logs the expired partitions explicitly, so
// replay needs no clock.
//
// All groups are scanned every `expiryInterval`, a slice in each turn.
extension OffsetCleaner {
    func expireOffsets(_ budget: inout Int, topics: any TopicView, _ decision: inout GroupDecision) {
        if case .waiting(let until) = expiry {
            guard until <= decision.now else { return }
            origins.scheduleScan()
            expiry = .sweeping(NameCursor(), unknownTopics: [])
        }
        guard case .sweeping(var scan, var unknown) = expiry else { return }
        var steps = NameCursor.stepsPerTurn
        while budget > 0, steps > 0, let group = scan.peek(in: state.image.groups) {
            steps -= state.image.scanSteps(of: group)
            unknown.formUnion(unknownTopics(of: group, in: topics))
            if expireOffsets(of: group, &budget, &decision) { scan.pass(group) }
        }
        expiry = .sweeping(scan, unknownTopics: unknown)
        guard scan.peek(in: state.image.groups) == nil else { return }
        if !unknown.isEmpty { decision.emitImmediately(.findDeletedTopics(unknown, at: decision.wallTime)) }
        expiry = .waiting(until: decision.now + state.settings.expiryInterval)
    }

    /// - Returns: false if the group may have further offsets to expire.
    private func expireOffsets(of name: String, _ budget: inout Int, _ decision: inout GroupDecision) -> Bool {
        guard let rule = expiryRule(of: name, decision.corrections) else { return true }
        let expired = expiredOffsets(of: name, by: rule, at: decision.expiryTime, atMost: budget)
        history.noteRemoval(.expired, of: expired, from: name, &decision)
        if !expired.isEmpty { state.log(.offsetsRemoved(expired), of: name, in: &decision) }
        let isDeleted = isForgotten(name, at: decision.expiryTime, expired: !expired.isEmpty)
        if isDeleted { state.log(.deleted, of: name, in: &decision) }
        let isComplete = expired.count < budget
        budget -= max(expired.count, isDeleted ? 1 : 0)
        return isComplete
    }

    private func expiredOffsets(of name: String, by rule: ExpiryRule, at now: WallTime, atMost count: Int) -> [GroupPartition] {
        guard let group = state.image.groups[name] else { return [] }
        // Reading the subscription costs more than this test.
        guard group.offsets.topics.contains(where: { $0.partitions.contains { rule.isDue($0.offset, at: now) } }) else { return [] }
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

    /// Nil if neither the group nor any of its offsets may expire now.
    private func expiryRule(of name: String, _ corrections: ClockCorrections) -> ExpiryRule? {
        guard let membership = state.membership(of: name) else { return nil }
        let retention = state.settings.offsetsRetentionMilliseconds
        switch memberships.offsetExpiry(of: name, membership) {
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
