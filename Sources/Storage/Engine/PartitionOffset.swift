public import Environment

/// A place in a partition.
public struct PartitionOffset: Hashable, Sendable {
    /// The partition's.
    public var group: RaftGroupID
    public var offset: Int64

    public init(group: RaftGroupID, offset: Int64) {
        self.group = group
        self.offset = offset
    }
}
