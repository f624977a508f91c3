import Environment
import KafkaProtocol

// The consumer protocol's part of `Memberships`, which documents these functions.
extension ConsumerGroupTable {
    /// With its current epoch, a member may commit any partition. With an older one, it may commit the partitions that it has held since
    /// that epoch (KIP-1251): its epoch can rise while a commit is on its way.
    /// - Parameter version: that of OffsetCommit; nil in a transaction.
    func validateCommit(to name: String, by committer: Committer, version: Int16?, of partitions: () -> [GroupPartition]) -> ErrorCode? {
        guard let group = live[name] else { return committer.generation < 0 ? nil : .unknownMemberId }
        guard let member = group.logged.members[committer.member] else { return .unknownMemberId }
        if let version, version < 9, member.info.classic == nil { return .unsupportedVersion }
        let stale: ErrorCode = member.info.classic != nil ? .illegalGeneration : .staleMemberEpoch
        guard !member.isAway, committer.generation >= 0, committer.generation <= member.progress.epoch else { return stale }
        if committer.generation == member.progress.epoch { return nil }
        var held: Set<GroupPartition> = []
        for run in member.progress.holdings.filter({ $0.since <= committer.generation }).map(\.item).byTopic {
            guard let topic = group.name(ofTopic: run.topic) else { continue }
            held.formUnion(run.partitions.map { GroupPartition(topic: topic, partition: $0) })
        }
        return partitions().allSatisfy(held.contains) ? nil : stale
    }

    /// Unlike Kafka, this accepts the previous epoch too. A read does no harm, and clients retry only after their next heartbeat.
    func validateFetch(from name: String, member id: String?, epoch: Int32) -> ErrorCode? {
        if id == nil, epoch < 0 { return nil }
        guard let member = id.flatMap({ live[name]?.logged.members[$0] }) else { return .unknownMemberId }
        if !member.isAway, epoch == member.progress.epoch || (epoch > 0 && epoch == member.progress.previousEpoch) { return nil }
        return member.info.classic == nil ? .staleMemberEpoch : .illegalGeneration
    }
}
