public import Coordination
public import Environment
import KafkaProtocol

extension ConsumerGroups {
    /// Topics are gone from the cluster: so are the offsets committed for them. More than ``GroupLimits/offsetsRemovedMax`` take several turns.
    ///
    /// - Parameter topics: and until when what was committed belongs to them; the rest belongs to new topics of the same names.
    public func topicsDeleted(_ topics: [String: WallTime], _ decision: inout Decision<GroupRecord>) {
        guard !topics.isEmpty else { return }
        var groups: [String] = []
        for (name, group) in image.groups where group.offsets.topics.contains(where: { topics[$0.name] != nil }) { groups.append(name) }
        guard !groups.isEmpty else { return }
        groups.sort { Name($0) > Name($1) }
        upkeep.forgotten.append(OffsetUpkeep.Forgotten(topics: topics, groups: groups))
        var budget = limits.offsetsRemovedMax
        forgetOffsets(&budget, &decision)
    }

    /// Whether groups that are led here have committed offsets to one of the topics.
    public func hasOffsets(ofAny topics: Set<String>) -> Bool {
        !topics.isEmpty && image.groups.contains { $0.1.offsets.topics.contains { topics.contains($0.name) } }
    }

    /// Goes on with what ``topicsDeleted(_:_:)`` began.
    func forgetOffsets(_ budget: inout Int, _ decision: inout Decision<GroupRecord>) {
        while budget > 0, let forgotten = upkeep.forgotten.first {
            guard let group = forgotten.groups.last else {
                upkeep.forgotten.removeFirst()
                continue
            }
            let removed = offsets(of: group, in: forgotten, atMost: budget)
            if !removed.isEmpty { log(.offsetsRemoved(removed), of: group, in: &decision) }
            if removed.count < budget { upkeep.forgotten[0].groups.removeLast() }
            // Counted also when nothing was left to remove: looking is work, too.
            budget -= max(removed.count, 1)
        }
        if upkeep.forgotten.first?.groups.isEmpty == true { upkeep.forgotten.removeFirst() }
    }

    /// News of a deletion is told once, to who leads then: if nobody did, or who did could not finish, this finds what is left. A topic that this node
    /// does not know may also be one that it has not heard of yet, which only the controller can tell.
    func noticeDeletedTopics(at now: WallTime) {
        guard let knowsTopic, let findDeleted else { return }
        var unknown: Set<String> = []
        for (_, group) in image.groups {
            for topic in group.offsets.topics where !knowsTopic(topic.name) { unknown.insert(topic.name) }
        }
        if !unknown.isEmpty { findDeleted(unknown, now) }
    }

    private func offsets(of group: String, in forgotten: OffsetUpkeep.Forgotten, atMost count: Int) -> [GroupPartition] {
        var found: [GroupPartition] = []
        for topic in image.groups[group]?.offsets.topics ?? [] {
            guard let end = forgotten.topics[topic.name] else { continue }
            for entry in topic.partitions where entry.offset.committedAt <= end {
                if found.count == count { return found }
                found.append(GroupPartition(topic: topic.name, partition: entry.partition))
            }
        }
        return found
    }
}
