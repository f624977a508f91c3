import Environment
import KafkaProtocol

// The classic protocol's part of `Memberships`, which documents these functions.
extension ClassicGroupTable {
    func isEmpty(_ name: String) -> Bool { live[name] == nil }

    /// The rules are Kafka's. A commit with a negative generation is that of a standalone consumer, and is accepted if the group has no
    /// members. While a rebalance is being prepared, every member that knows the generation may commit, even one that has only just
    /// joined. Once the next generation is formed, members must sync first.
    ///
    /// A commit from a member of the current generation also restarts its session.
    func validateCommit(to name: String, by committer: Committer, version: Int16, at now: Instant) -> ErrorCode? {
        guard let group = live[name], !group.members.isEmpty else {
            if committer.generation < 0 { return nil }
            // An empty group has no members, and a group that does not exist has no generations.
            if live[name] != nil || state.image.groups[name] != nil || state.image.transactional.has(name) { return .unknownMemberId }
            return version >= 9 ? .groupIdNotFound : .illegalGeneration
        }
        if committer.isAnonymous { return .unknownMemberId }
        if let error = memberRefusal(committer.member, instance: committer.instance, in: group) { return error }
        if committer.generation != group.generation { return .illegalGeneration }
        guard let member = group.members[committer.member] else { return .unknownMemberId }
        touch(member, in: group, from: committer.client, for: .working, at: now)
        if case .completing = group.phase { return .rebalanceInProgress }
        return nil
    }

    func validateTransactionalCommit(to name: String, by committer: Committer, at now: Instant) -> ErrorCode? {
        if committer.isAnonymous { return nil }
        let refusal = validateCommit(to: name, by: committer, version: .max, at: now)
        // The offsets of records that were read before the rebalance are committed together with the transaction's output.
        return refusal == .rebalanceInProgress ? nil : refusal
    }

    /// Only the subscriptions of consumers can be parsed, so a group of another protocol type must have no members.
    func validateOffsetDeletion(in name: String) -> ErrorCode? {
        guard let group = live[name], !group.members.isEmpty, group.protocolType != "consumer" else { return nil }
        return .nonEmptyGroup
    }

    func offsetExpiry(of name: String, _ logged: ClassicMembership) -> OffsetExpiry {
        guard let group = live[name] else {
            // A group without a protocol type has never had members.
            guard logged.protocolType != nil, let since = logged.emptySince else { return .sinceCommit }
            return .sinceEmpty(since)
        }
        // During a rebalance the subscriptions are not known (KAFKA-13636).
        guard case .stable = group.phase, logged.protocolType == "consumer" else { return .suspended }
        return .sinceCommit
    }
}
