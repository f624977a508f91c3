import Environment
import Replication

// Total: every record does something sensible to every image, since a follower cannot refuse what is committed. A record that names a group,
// member or offset that is not there changes nothing about it.
extension GroupsImage {
    public mutating func replay(_ record: GroupRecord) {
        switch record.change {
        case .generation(let generation): groups[record.group, default: GroupImage()].begin(generation)
        case .assignment(let generation, let byMember, let syncMilliseconds):
            groups[record.group]?.assign(byMember, generation: generation, syncMilliseconds: syncMilliseconds)
        case .membersRemoved(let ids, let time): groups[record.group]?.remove(ids, at: time)
        case .memberReplaced(let old, let member): groups[record.group]?.replace(old, with: member)
        case .offsets(let changes, let time):
            groups[record.group, default: GroupImage(madeAt: time)].commit(changes)
            transactional.remove(changes.map(\.partition), of: record.group)
        case .offsetsRemoved(let partitions):
            groups[record.group]?.removeOffsets(partitions)
            transactional.remove(partitions, of: record.group)
        case .deleted:
            groups[record.group] = nil
            transactional.remove(record.group)
        case .transactionalOffsets(let changes, let transaction, let time):
            featureLevel = max(featureLevel, FeatureLevel.transactions)
            transactional.commit(changes, of: record.group, in: transaction, at: time)
        case .latestPendingOffsets(let partitions, let producer):
            featureLevel = max(featureLevel, FeatureLevel.offsetOrder)
            transactional.noteLatest(producer, for: partitions, of: record.group)
        case .transactionEnded(let transaction, let commits, let time):
            featureLevel = max(featureLevel, FeatureLevel.transactions)
            for (group, offsets) in transactional.end(transaction, commits: commits, at: time) where commits {
                groups[group, default: GroupImage(madeAt: time)].commit(offsets.changes)
            }
        }
    }
}

extension GroupImage {
    /// A group that a commit makes.
    fileprivate init(madeAt time: WallTime) { emptySince = time }

    fileprivate mutating func begin(_ new: GroupRecord.Generation) {
        generation = new.number
        protocolType = new.protocolType
        members.removeAll(keepingCapacity: true)
        for var member in new.members {
            member.assignment = []
            members[member.id] = member
        }
        history.append(new.fact)
        if history.count > Self.historyMax { history.removeFirst(history.count - Self.historyMax) }
        if members.isEmpty {
            empty(at: WallTime(milliseconds: new.fact.begunAt.milliseconds.saturatingAdd(new.fact.joinMilliseconds)))
        } else {
            phase = .completing
            protocolName = new.protocolName
            leader = new.leader
            emptySince = nil
        }
    }

    fileprivate mutating func assign(_ byMember: [String: Bytes], generation: Int32, syncMilliseconds: Int64) {
        guard generation == self.generation, !members.isEmpty else { return }
        phase = .stable
        // In place, so that members' other fields are not copied; what is observed later does not depend on the order.
        var index = members.startIndex
        while index != members.endIndex {
            members.values[index].assignment = byMember[members.keys[index]] ?? []
            members.formIndex(after: &index)
        }
        if let last = history.indices.last, history[last].generation == generation { history[last].syncMilliseconds = syncMilliseconds }
    }

    fileprivate mutating func remove(_ ids: [String], at time: WallTime) {
        guard !members.isEmpty else { return }
        for id in ids {
            members[id] = nil
            if leader == id { leader = nil }
        }
        if members.isEmpty {
            // As Kafka counts: the next generation is two above the last that had members.
            generation = generation == .max ? 1 : generation + 1
            empty(at: time)
        } else {
            phase = .preparing
        }
    }

    fileprivate mutating func replace(_ old: String, with new: MemberImage) {
        guard let previous = members.removeValue(forKey: old) else { return }
        var member = new
        member.assignment = previous.assignment
        members[member.id] = member
        if leader == old { leader = member.id }
    }

    fileprivate mutating func commit(_ changes: [GroupRecord.OffsetChange]) {
        offsets.set(changes)
    }

    fileprivate mutating func removeOffsets(_ partitions: [GroupPartition]) {
        offsets.remove(partitions)
    }

    /// The protocol type stays: it tells a consumers' group from one of simple offsets.
    private mutating func empty(at time: WallTime) {
        phase = .empty
        leader = nil
        protocolName = nil
        emptySince = time
        members = [:]
    }
}

extension Int64 {
    /// Sums of times that may come from the wire or the disk: the ends instead of a trap.
    func saturatingAdd(_ other: Int64) -> Int64 {
        let (sum, overflow) = addingReportingOverflow(other)
        return overflow ? (other < 0 ? .min : .max) : sum
    }
}
