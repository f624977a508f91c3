public import Coordination
public import KafkaProtocol
import Replication

/// The consumer groups of one coordinator shard, as they are replicated.
public struct GroupsImage: CoordinatorImage, Equatable {
    public internal(set) var groups = NameTable<GroupImage>()
    public internal(set) var transactional = TransactionalOffsets()
    public var featureLevel = FeatureLevel.first

    public init() {}

    /// For the mutant of that name.
    mutating func forgetOffsets() {
        for name in groups.names { groups[name]?.offsets = OffsetTable() }
    }
}

/// The replicated state of one group.
public struct GroupImage: Equatable, Sendable {
    public internal(set) var membership = GroupMembership.classic(ClassicMembership())
    public internal(set) var offsets = OffsetTable()
}
