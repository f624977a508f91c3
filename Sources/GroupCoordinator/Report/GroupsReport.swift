public import KafkaProtocol

/// What a shard's coordinator tells of its groups, for metrics.
public struct GroupsReport: Sendable {
    /// A group with members, joins or member ids given out, as its clients see it.
    public struct Living: Sendable {
        public var name: String
        public var state: GroupState
        public var members: Int
    }

    /// All that is committed. Groups that do not live have no members.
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
