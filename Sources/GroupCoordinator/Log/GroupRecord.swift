public import Coordination
public import Environment

/// A replicated decision on one group.
public struct GroupRecord: CoordinatorRecord, Equatable {
    public var group: String
    public var change: Change

    public init(group: String, _ change: Change) {
        self.group = group
        self.change = change
    }

    public enum Change: Equatable, Sendable {
        /// The join phase is over: these members, whole, are the new generation (phase `completing`). Assignments are cleared. Without members: the
        /// last have gone (phase `empty`, with `emptySince` set).
        case generation(Generation)
        /// The leader has assigned (phase `stable`). Members not named get nothing.
        case assignment(generation: Int32, byMember: [String: Bytes], syncMilliseconds: Int64)
        /// Members are gone: phase `preparing`, or, when none is left, `empty` with the generation counted on and `emptySince` set.
        case membersRemoved([String], at: WallTime)
        /// A static member came back under a new id without a rebalance; it keeps the assignment, and the lead.
        case memberReplaced(old: String, with: MemberImage)
        /// Offsets are committed. Makes the group if it is new (then empty since `at`).
        case offsets([OffsetChange], at: WallTime)
        /// Offsets were deleted by an admin, expired, or their topic was deleted.
        case offsetsRemoved([GroupPartition])
        /// The group and its offsets are gone.
        case deleted
        /// Offsets that count if their transaction is committed. This and the next come with the feature level of transactions.
        case transactionalOffsets([OffsetChange], in: GroupTransaction, at: WallTime)
        /// The transaction has its outcome, for all groups of the shard; the record names none.
        case transactionEnded(GroupTransaction, commits: Bool, at: WallTime)
        /// The producer's pending offsets for these partitions were written after those of all other open transactions. Since feature level 10.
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
