import Environment

// Replay never fails, because a follower cannot reject a committed record. A change to a group, member or offset that does not exist is
// ignored, unless the record creates it.
extension GroupsImage {
    package mutating func replay(_ record: GroupRecord) {
        apply(record)
        switch record.change {
        case .generation, .assignment, .membersRemoved, .memberReplaced, .consumer, .share, .streams, .deleted:
            index.note(groups[record.group]?.membership, of: record.group)
        case .offsets, .offsetsRemoved, .offsetOrigin, .history, .holdAbandoned: break
        case .transactionalOffsets, .latestPendingOffsets, .transactionEnded: break
        }
    }

    private mutating func apply(_ record: GroupRecord) {
        impatient.forgetMembers(removedBy: record)
        switch record.change {
        case .generation(let generation): groups[record.group, default: GroupImage()].membership.updateClassic { $0.begin(generation) }
        case .assignment(let generation, let byMember, let syncMilliseconds):
            groups[record.group]?.membership.updateClassic {
                $0.assign(byMember, generation: generation, syncMilliseconds: syncMilliseconds)
            }
        case .membersRemoved(let ids, let time): groups[record.group]?.membership.updateClassic { $0.remove(ids, at: time) }
        case .memberReplaced(let old, let member): groups[record.group]?.membership.updateClassic { $0.replace(old, with: member) }
        case .consumer(let change):
            featureLevel = max(featureLevel, FeatureLevel.consumerProtocol)
            if case .begun = change, groups[record.group] == nil { groups[record.group] = GroupImage() }
            groups[record.group]?.membership.replay(change)
        case .share(let change):
            featureLevel = max(featureLevel, .shareGroups)
            if change == .created, groups[record.group] == nil { groups[record.group] = GroupImage(membership: .share(ShareMembership())) }
            groups[record.group]?.membership.replayShare(change)
        case .streams(let change):
            featureLevel = max(featureLevel, change.featureLevel)
            if case .begun = change, groups[record.group] == nil { groups[record.group] = GroupImage() }
            groups[record.group]?.membership.replayStreams(change)
        case .holdAbandoned(let member):
            featureLevel = max(featureLevel, .impatientMembers)
            if groups[record.group]?.membership.hasMember(member) == true { impatient.insert(member, of: record.group) }
        case .offsets(let changes, let time):
            groups[record.group, default: GroupImage(createdAt: time)].offsets.set(changes)
            transactional.remove(changes.map(\.partition), of: record.group)
        case .offsetsRemoved(let partitions):
            groups[record.group]?.offsets.remove(partitions)
            transactional.remove(partitions, of: record.group)
        case .offsetOrigin(let origin, let topic):
            featureLevel = max(featureLevel, .offsetTopicIDs)
            groups[record.group]?.offsets.setOrigin(origin, of: topic)
            transactional.setOrigin(origin, of: topic, in: record.group)
        case .deleted:
            groups[record.group] = nil
            transactional.remove(record.group)
        case .history(let change):
            featureLevel = max(featureLevel, .offsetHistory)
            index.historyBytes -= history[record.group]?.footprint(of: record.group) ?? 0
            history[record.group, default: OffsetHistory()].replay(change)
            index.historyBytes += history[record.group]?.footprint(of: record.group) ?? 0
            if history[record.group]?.entries.isEmpty == true { history[record.group] = nil }
        case .transactionalOffsets(let changes, let transaction, let time):
            featureLevel = max(featureLevel, FeatureLevel.transactions)
            transactional.commit(changes, of: record.group, in: transaction, at: time)
        case .latestPendingOffsets(let partitions, let producer):
            featureLevel = max(featureLevel, FeatureLevel.offsetOrder)
            transactional.noteLatest(producer, for: partitions, of: record.group)
        case .transactionEnded(let transaction, let commits, let time):
            featureLevel = max(featureLevel, FeatureLevel.transactions)
            for (group, offsets) in transactional.end(transaction, commits: commits, at: time) where commits {
                groups[group, default: GroupImage(createdAt: time)].offsets.merge(offsets)
            }
        }
    }
}

extension GroupImage {
    /// A commit creates a classic group without members, as in Kafka.
    fileprivate init(createdAt time: WallTime) { membership = .classic(ClassicMembership(emptySince: time)) }
}

extension Int64 {
    /// Adds times that may come from the network or the disk. Clamps on overflow instead of trapping.
    func saturatingAdd(_ other: Int64) -> Int64 {
        let (sum, overflow) = addingReportingOverflow(other)
        return overflow ? (other < 0 ? .min : .max) : sum
    }
}
