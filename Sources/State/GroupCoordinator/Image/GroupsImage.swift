import Coordination
package import Environment
package import KafkaProtocol

/// The replicated state of all consumer groups of one coordinator shard.
package struct GroupsImage: CoordinatorImage, Equatable {
    package internal(set) var groups = NameTable<GroupImage>()
    package internal(set) var transactional = TransactionalOffsets()
    /// By group. It includes deleted groups.
    var history = NameTable<OffsetHistory>()
    var impatient = ImpatientMembers()
    package var featureLevel = FeatureLevel.first

    package init() {}

    /// It visits every group.
    package var hasShareGroups: Bool { groups.unordered.contains { $0.membership.share != nil } }

    /// Only for the mutant `offsetsNotRebuilt`.
    mutating func forgetOffsets() {
        for name in groups.names { groups[name]?.offsets = OffsetTable() }
    }
}

/// The replicated state of one group.
package struct GroupImage: Equatable, Sendable {
    package internal(set) var membership = GroupMembership.classic(ClassicMembership())
    package internal(set) var offsets = OffsetTable()
}
