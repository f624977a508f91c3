public import Environment

/// The shards of one kind of coordinator: Raft groups with successive numbers. How many there are stands once and for all.
public struct ShardPlacement: Hashable, Sendable {
    /// The Raft group of the first one.
    public var first: RaftGroupID
    public var count: UInt16
    /// The nodes that vote in each of them.
    public var replicas: [NodeID]
    /// The members with which the groups began; none: those of the cluster.
    public var founders: [VoterID]

    public init(count: UInt16, replicas: [NodeID], first: RaftGroupID = RaftGroupID(1), founders: [VoterID] = []) {
        self.count = count
        self.replicas = replicas
        self.first = first
        self.founders = founders
    }

    /// The most that group numbers leave room for.
    public static let countMax: UInt16 = 4095

    /// The groups, in order.
    public var groups: [RaftGroupID] { (0..<UInt64(count)).map { RaftGroupID(first.rawValue + $0) } }

    /// The shard that coordinates a consumer group or a transactional id. As Kafka finds a partition of `__consumer_offsets`: `String.hashCode` of
    /// Java, that is of UTF-16 units, without its sign, modulo the count.
    public func group(for key: String) -> RaftGroupID {
        var hash: UInt32 = 0
        for unit in key.utf16 { hash = hash &* 31 &+ UInt32(unit) }
        return RaftGroupID(first.rawValue + UInt64(hash & 0x7FFF_FFFF) % UInt64(max(1, count)))
    }
}
