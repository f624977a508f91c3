import Environment
import KafkaProtocol

extension ConsumerGroups {
    /// Whether an OffsetCommit may be accepted; nil: yes, and the member is known to live. O(1).
    ///
    /// The group of the empty name can be committed to, as in Kafka, though none can join it. A generation below zero without members is a simple
    /// consumer, which commits to a group (or makes one) without joining it. While a rebalance is prepared, members may commit what they had, and who
    /// is only joining may, too, if it knows the generation (as in Kafka: its number is all that fences); once the next generation is formed, they
    /// must sync first.
    func commitRefusal(
        of name: String, member id: String, instance: String?, generation: Int32, version: Int16, from client: GroupClient, at now: Instant
    ) -> ErrorCode? {
        guard let group = live[name], !group.members.isEmpty else {
            if generation < 0 { return nil }
            // An empty group has no members; one that does not exist has no generations.
            if live[name] != nil || image.groups[name] != nil || image.transactional.has(name) { return .unknownMemberId }
            return version >= 9 ? .groupIdNotFound : .illegalGeneration
        }
        if generation < 0, id.isEmpty, instance == nil { return .unknownMemberId }
        if let error = memberRefusal(id, instance: instance, in: group) { return error }
        if generation != group.generation, mutant != .skipGenerationFence { return .illegalGeneration }
        guard let member = group.members[id] else { return .unknownMemberId }
        member.touch(from: client, for: .working, at: now)
        if case .completing = group.phase { return .rebalanceInProgress }
        return nil
    }

    /// No members, no joins under way and no ids given out: offsets may expire, and the group may go.
    func isQuiet(_ name: String) -> Bool { live[name] == nil }

    /// A generation is formed and assigned, and no rebalance has begun.
    func isStable(_ name: String) -> Bool {
        if case .stable = live[name]?.phase { true } else { false }
    }
}
