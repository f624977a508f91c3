public struct RaftLimits: Sendable {
    /// Bytes of entries proposed and not yet committed, per Raft group. At the limit batches wait, and other proposals are rejected.
    /// Setting: tuning.
    public var uncommittedBytesMax = 64 << 20
    /// Bytes of entries in one append message. A larger entry is sent alone. Setting: tuning.
    public var appendBytesMax = 1 << 20
    /// Unacknowledged append messages per follower. At the limit the leader waits. Setting: tuning.
    public var inFlightAppendsMax = 64
    /// The usual time between two messages that only tell followers what is committed. A consumer that reads from a follower of a busy node
    /// gets records up to this much later. Producers never wait for it. Setting: tuning.
    public var commitNoticeInterval: Duration = .milliseconds(10)
    /// Ticks without a leader before a follower campaigns; each election adds up to as many again by chance.
    public var electionTicks = 10
    /// Applied entries that a group keeps in memory for members that are away or may follow this one next. A partition's leader keeps
    /// sixteen times as many for members that are online and lag. One that needs more gets a snapshot.
    public var appliedEntriesKept = 256
    /// Bytes of the applied entries kept for members that are away or may follow this one next. The newest is kept whatever its size.
    public var appliedBytesKept = 4 << 20
    /// How long a follower may lack an entry and still be in sync (Kafka: `replica.lag.time.max.ms`). Kafka's 30 s would be too long:
    /// commits do not wait for this follower, so writes would stall for that time when another replica stops.
    public var lagTimeMax: Duration = .seconds(5)
    /// How long writes may wait or be rejected. At the limit the node reports a health problem.
    public var writeWaitMax: Duration = .seconds(10)
    /// Ticks between a leader's heartbeats.
    public var heartbeatTicks = 1
    /// Partitions that a core ticks every 50 ms. If more are active, each gets its heartbeats and timeouts that much less often.
    /// Setting: tuning.
    public var ticksMax = 500
    /// Partitions that a core works on in one turn, so that a burst does not delay its clients. The others wait for the next turn.
    /// Setting: tuning.
    public var groupsPerTurn = 1000

    public init() {}
}
