public import Coordination
public import KafkaProtocol
import Replication

/// The replicated state of all consumer groups of one coordinator shard.
public struct GroupsImage: CoordinatorImage, Equatable {
    public internal(set) var groups = NameTable<GroupImage>()
    public internal(set) var transactional = TransactionalOffsets()
    public var featureLevel = FeatureLevel.first

    public init() {}

    /// Only for the mutant `offsetsNotRebuilt`.
    mutating func forgetOffsets() {
        for name in groups.names { groups[name]?.offsets = OffsetTable() }
    }
}

/// The replicated state of one group.
public struct GroupImage: Equatable, Sendable {
    public internal(set) var membership = GroupMembership.classic(ClassicMembership())
    public internal(set) var offsets = OffsetTable()
}
