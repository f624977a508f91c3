import Coordination
package import Environment
package import KafkaProtocol

/// The replicated state of all consumer groups of one coordinator shard.
package struct GroupsImage: CoordinatorImage, Equatable {
    package internal(set) var groups = SortedNameTable<GroupImage>()
    package internal(set) var transactional = TransactionalOffsets()
    /// By group. It includes deleted groups.
    var history = SortedNameTable<OffsetHistory>()
    var impatient = ImpatientMembers()
    var index = GroupIndex()
    package var featureLevel = FeatureLevel.first

    package init() {}

    package var hasShareGroups: Bool { !index.shareGroups.isEmpty }

    /// What a visit to the group and its offsets takes of `NameCursor.stepsPerTurn`.
    func scanSteps(of group: String) -> Int { 1 + (groups[group]?.offsets.count ?? 0) / 16 }
}

/// The replicated state of one group.
package struct GroupImage: Equatable, Sendable {
    package internal(set) var membership = GroupMembership.classic(ClassicMembership())
    package internal(set) var offsets = OffsetTable()
}
