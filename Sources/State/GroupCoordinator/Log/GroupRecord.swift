import Coordination
package import Environment

/// A replicated change to one group.
package struct GroupRecord: CoordinatorRecord, Equatable {
    package var group: String
    package var change: Change

    package init(group: String, _ change: Change) {
        self.group = group
        self.change = change
    }

    package enum Change: Equatable, Sendable {
        /// The join phase is over, and these members form the new generation (phase `completing`). Assignments are cleared.
        /// A generation without members means that the last member has left (phase `empty`, with `emptySince` set).
        case generation(Generation)
        /// The group leader's assignment (phase `stable`). Members that are not listed get an empty assignment.
        case assignment(generation: Int32, byMember: [String: Bytes], syncMilliseconds: Int64)
        /// Members were removed (phase `preparing`). If none is left: phase `empty`, the generation is incremented and `emptySince` is set.
        case membersRemoved([String], at: WallTime)
        /// A static member rejoined under a new id without a rebalance. It keeps its assignment, and remains the group leader if it was.
        case memberReplaced(old: String, with: MemberImage)
        /// A change to the members of a consumer group (KIP-848). The four cases above are those of a classic group.
        case consumer(ConsumerChange)
        /// A change to a share group (KIP-932).
        case share(ShareChange)
        /// A change to a streams group (KIP-1071).
        case streams(StreamsChange)
        /// The member has given up on a held heartbeat. Since feature level 15.
        case holdAbandoned(member: String)
        /// Commits offsets. Creates the group if it is new, as empty since `at`.
        case offsets([OffsetChange], at: WallTime)
        /// Offsets were deleted by an admin, expired, or their topic was deleted.
        case offsetsRemoved([GroupPartition])
        /// The origin of the group's committed and pending offsets for the topic, where they have none. Since feature level 11.
        case offsetOrigin(OffsetOrigin, topic: String)
        /// The group and its offsets are gone. Its offset history stays.
        case deleted
        /// A change to the group's offset history. The group need not exist. Since feature level 10.
        case history(OffsetHistoryChange)
        /// Offsets that take effect if their transaction commits. This case and the next require the feature level of transactions.
        case transactionalOffsets([OffsetChange], in: GroupTransaction, at: WallTime)
        /// A transaction marker. It applies to all groups of the shard, so the record names no group.
        case transactionEnded(GroupTransaction, commits: Bool, at: WallTime)
        /// The producer's pending offsets for these partitions are newer than those of all other open transactions. Since feature level 10.
        case latestPendingOffsets([GroupPartition], producerID: Int64)
    }

    package struct OffsetChange: Equatable, Sendable {
        package var partition: GroupPartition
        package var offset: CommittedOffset

        package init(_ partition: GroupPartition, _ offset: CommittedOffset) {
            self.partition = partition
            self.offset = offset
        }
    }

    package struct Generation: Equatable, Sendable {
        package var number: Int32
        package var protocolType: String
        package var protocolName: String
        package var leader: String
        package var members: [MemberImage]
        package var fact: RebalanceFact
    }
}
