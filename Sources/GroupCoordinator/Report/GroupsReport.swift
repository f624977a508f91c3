public import KafkaProtocol

/// A shard's report on its groups, for metrics.
public struct GroupsReport: Sendable {
    /// A group that has members, joins in progress or pending member ids, as its clients see it.
    public struct Living: Sendable {
        public var name: String
        public var state: GroupState
        public var members: Int
    }

    /// The committed image. Groups that are not in ``living`` have no members.
    public var image: GroupsImage
    /// In no order.
    public var living: [Living]
    public var tallies: NameTable<GroupTally>
}

/// A group's state under the names that DescribeGroups has for it.
public enum GroupState: String, CaseIterable, Sendable {
    case empty = "Empty"
    case preparing = "PreparingRebalance"
    case completing = "CompletingRebalance"
    case stable = "Stable"
}

extension LivePhase {
    var state: GroupState {
        switch self {
        case .empty: .empty
        case .preparing: .preparing
        case .completing: .completing
        case .stable: .stable
        }
    }

    /// As DescribeGroups names it.
    var name: String { state.rawValue }
}
