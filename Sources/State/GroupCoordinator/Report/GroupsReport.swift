package import KafkaProtocol

/// A shard's report on its groups, for metrics.
package struct GroupsReport: Sendable {
    /// A group that has members, joins in progress or pending member ids, as its clients see it.
    package struct Living: Sendable {
        package var name: String
        package var state: GroupState
        package var members: Int
    }

    /// The committed image. Groups that are not in ``living`` have no members.
    package var image: GroupsImage
    /// In no order.
    package var living: [Living]
    package var tallies: SortedNameTable<GroupTally>
}

/// A group's state under the names that ListGroups has for it.
package enum GroupState: String, CaseIterable, Sendable {
    case empty = "Empty"
    case preparing = "PreparingRebalance"
    case completing = "CompletingRebalance"
    case stable = "Stable"
    /// A consumer group (KIP-848) whose target assignment is older than its epoch.
    case assigning = "Assigning"
    /// A consumer group in which some member does not have its target yet.
    case reconciling = "Reconciling"
    /// A streams group (KIP-1071) whose topics are missing or have the wrong number of partitions.
    case notReady = "NotReady"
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
