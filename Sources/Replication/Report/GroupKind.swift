public import Environment

/// What a Raft group replicates.
public enum GroupKind: String, CaseIterable, Sendable {
    case metadata, coordinator, partition

    public init(_ group: RaftGroupID) {
        self = group == .metadata ? .metadata : group.isPartition ? .partition : .coordinator
    }
}
