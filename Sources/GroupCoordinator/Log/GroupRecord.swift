public import Coordination
public import Environment

/// A replicated change to one group.
public struct GroupRecord: CoordinatorRecord, Equatable {
    public var group: String
    public var change: Change

    public init(group: String, _ change: Change) {
        self.group = group
        self.change = change
    }

    public enum Change: Equatable, Sendable {
        /// The join phase is over, and these members form the new generation (phase `completing`). Assignments are cleared.
        /// A generation without members means that the last member has left (phase `empty`, with `emptySince` set).
        case generation(Generation)
        /// The group leader's assignment (phase `stable`). Members that are not listed get an empty assignment.
        case assignment(generation: Int32, byMember: [String: Bytes], syncMilliseconds: Int64)
        /// Members were removed (phase `preparing`). If none is left: phase `empty`, the generation is incremented and `emptySince` is set.
        case membersRemoved([String], at: WallTime)
        /// A static member rejoined under a new id without a rebalance. It keeps its assignment, and remains the group leader if it was.
        case memberReplaced(old: String, with: MemberImage)
        /// Commits offsets. Creates the group if it is new, as empty since `at`.
        case offsets([OffsetChange], at: WallTime)
        /// Offsets were deleted by an admin, expired, or their topic was deleted.
        case offsetsRemoved([GroupPartition])
        /// The group and its offsets are gone.
        case deleted
        /// Offsets that take effect if their transaction commits. This case and the next require the feature level of transactions.
        case transactionalOffsets([OffsetChange], in: GroupTransaction, at: WallTime)
        /// A transaction marker. It applies to all groups of the shard, so the record names no group.
        case transactionEnded(GroupTransaction, commits: Bool, at: WallTime)
        /// The producer's pending offsets for these partitions are newer than those of all other open transactions. Since feature level 10.
        case latestPendingOffsets([GroupPartition], producerID: Int64)
    }

    public struct OffsetChange: Equatable, Sendable {
        public var partition: GroupPartition
        public var offset: CommittedOffset

        public init(_ partition: GroupPartition, _ offset: CommittedOffset) {
            self.partition = partition
            self.offset = offset
        }
    }

    public struct Generation: Equatable, Sendable {
        public var number: Int32
        public var protocolType: String
        public var protocolName: String
        public var leader: String
        public var members: [MemberImage]
        public var fact: RebalanceFact
    }
}
