package import Environment

/// The shards of one kind of coordinator: Raft groups with consecutive ids. Their number never changes.
package struct ShardPlacement: Hashable, Sendable {
    /// The Raft group of the first shard.
    package var first: RaftGroupID
    package var count: UInt16
    /// The voters of every shard.
    package var replicas: [NodeID]
    /// The initial voters of the shards. If empty, they are the nodes that bootstrapped the cluster.
    package var founders: [VoterID]

    package init(count: UInt16, replicas: [NodeID], first: RaftGroupID = RaftGroupID(1), founders: [VoterID] = []) {
        self.count = count
        self.replicas = replicas
        self.first = first
        self.founders = founders
    }

    /// The maximum number of shards that fits into the reserved range of Raft group ids.
    package static let countMax: UInt16 = 4095

    /// The Raft groups of the shards, in order.
    package var groups: [RaftGroupID] { (0..<UInt64(count)).map { RaftGroupID(first.rawValue + $0) } }

    package func contains(_ group: RaftGroupID) -> Bool { group >= first && group.rawValue - first.rawValue < UInt64(count) }

    /// The shard that coordinates a consumer group or a transactional id: Java's `String.hashCode` over UTF-16 units, without the sign bit,
    /// modulo the count. Kafka takes the hash's absolute value instead, so a shard is not a partition of ``OffsetsTopic``.
    package func group(for key: String) -> RaftGroupID {
        var hash: UInt32 = 0
        for unit in key.utf16 { hash = hash &* 31 &+ UInt32(unit) }
        return RaftGroupID(first.rawValue + UInt64(hash & 0x7FFF_FFFF) % UInt64(max(1, count)))
    }
}
