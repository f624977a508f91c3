/// Limits on how slow a node's disk may be, and on how long it may hold deleted records.
public struct DiskLimits: Sendable {
    /// A journal sync that takes less is never slow, however fast the other nodes are. A node whose syncs stay above the limit, and ten
    /// times above those of most other nodes, transfers its leaderships. Setting: operational.
    public var slowSync: Duration = .milliseconds(50)
    /// How long a disk that was slow must be healthy before its node leads again. Each relapse doubles the time, up to 16 times.
    /// Setting: tuning.
    public var recovery: Duration = .seconds(30)
    /// The longest that any file of a running node holds a deleted record. Past the limit the node reports a problem. Setting: operational.
    public var erasureMax: Duration = .seconds(600)
    /// Checkpoints of partitions that one core has in progress. Each holds files open. Further partitions wait for their turn.
    /// Setting: tuning.
    public var checkpointsMax = 128
    /// Threads that share the syncs when many partitions are checkpointed at once. A file system commits concurrent syncs together.
    /// Setting: tuning.
    public var checkpointThreads = 8

    public init() {}
}
