/// A node of the cluster, as clients see it in Metadata (Kafka: `broker.id`). Never negative.
public struct NodeID: Hashable, Comparable, Sendable, CustomStringConvertible {
    public var rawValue: Int32
    public init(_ rawValue: Int32) { self.rawValue = rawValue }
    /// The id of the one broker that clients see on a single-address listener. It stands for the whole cluster.
    public static let singleAddress = NodeID(1_000_000)
    public static func < (a: NodeID, b: NodeID) -> Bool { a.rawValue < b.rawValue }
    public var description: String { "\(rawValue)" }
}

/// Identifies a Raft group. 0 holds the cluster's metadata, and 1...4095 are for group coordinator shards. Partitions are numbered from
/// 4096 in order of creation, and their ids are never reused. Transaction coordinator shards are numbered from 2^48.
public struct RaftGroupID: Hashable, Comparable, Sendable, CustomStringConvertible {
    public var rawValue: UInt64
    public init(_ rawValue: UInt64) { self.rawValue = rawValue }
    public static let metadata = RaftGroupID(0)
    public static let firstPartition = RaftGroupID(4096)
    public static let firstOfTransactions = RaftGroupID(1 << 48)
    public var isPartition: Bool { self >= .firstPartition && self < .firstOfTransactions }
    public static func < (a: RaftGroupID, b: RaftGroupID) -> Bool { a.rawValue < b.rawValue }
    public var description: String { "\(rawValue)" }
}

/// A Raft voter or learner: a node id plus the random id of its data directory. A node that returns with an empty or different disk is a
/// new voter, so it cannot vote twice.
public struct VoterID: Hashable, Comparable, Sendable, CustomStringConvertible {
    public var node: NodeID
    public var directory: UInt64
    public init(node: NodeID, directory: UInt64) {
        self.node = node
        self.directory = directory
    }
    public static func < (a: VoterID, b: VoterID) -> Bool { (a.node, a.directory) < (b.node, b.directory) }
    public var description: String { "\(node)/\(String(directory, radix: 16))" }
}
