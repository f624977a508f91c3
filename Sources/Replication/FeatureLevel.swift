/// The feature levels by name. A level says which records, formats and messages all nodes of a cluster understand.
///
/// A release supports a range of levels, and the cluster has one. The controller raises it when every registered node supports a later
/// level, and never lowers it. A release that adds something an older release would not understand adds a level, and uses the addition only
/// when the cluster has reached that level. This allows a rolling upgrade, and a rollback until the last node is upgraded.
///
/// Level numbers appear only in this file. All other code compares with the name of the feature that it needs.
public enum FeatureLevel {
    /// The levels that this release supports.
    public static let known: ClosedRange<Int16> = first...10

    /// The level at which a new cluster starts.
    public static let first: Int16 = 1
    /// Logs are compacted.
    public static let compaction: Int16 = 2
    /// Transactions and their coordinator shards exist.
    public static let transactions: Int16 = 3
    /// The metadata stores users and their SCRAM credentials.
    public static let users: Int16 = 4
    /// The metadata stores ACLs.
    public static let rules: Int16 = 5
    /// The metadata stores client quotas.
    public static let quotas: Int16 = 6
    /// The metadata stores delegation tokens.
    public static let tokens: Int16 = 6
    /// The levels at which the participants of a transaction are carried over to the producer's next one. A new coordinator cannot tell
    /// whether such a transaction has begun, so later levels log every participant again.
    public static let carriedParticipants: Range<Int16> = 7..<10
    /// Partitions use tiered storage, and are published to other systems.
    public static let archive: Int16 = 8
    /// Archived segments are compacted.
    public static let compactedArchive: Int16 = 9
    /// Nodes register their listeners and security settings.
    public static let nodeSecurity: Int16 = 10
    /// Pending transactional offsets keep the order in which they were written.
    public static let offsetOrder: Int16 = 10
    /// Partitions evict producers by offset.
    public static let evictionByOffset: Int16 = 10
    /// Partitions keep older aborted transactions in the indexes of their segments.
    public static let abortIndex: Int16 = 10
    /// The leader logs segment rolls, so that all replicas roll at the same offsets.
    public static let sharedRolls: Int16 = 10
    /// Nodes report the latency of their disks to each other. An older node would log a warning for each report.
    public static let diskReports: Int16 = 10
}
