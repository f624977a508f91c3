public struct GroupLimits: Sendable {
    /// Coordinator shards of a new cluster. After bootstrap the number is stored in the metadata. Setting: operational.
    public var shards = 48
    /// How long a rebalance of an empty group waits for further members after each one that joins. Setting: tuning.
    public var joinQuiet: Duration = .milliseconds(5)
    /// The longest that a rebalance of an empty group waits for further members, if `group.initial.rebalance.delay.ms` is 0.
    /// Setting: operational.
    public var joinWaitMax: Duration = .milliseconds(100)
    /// The longest that a heartbeat response is delayed. The delay never exceeds three tenths of the session timeout. Setting: operational.
    public var heartbeatHoldMax: Duration = .milliseconds(2900)
    /// The heartbeat interval assumed for a member until it has sent two heartbeats. This is the usual client default. Setting: tuning.
    public var heartbeatIntervalAssumed: Duration = .seconds(3)
    /// The minimum time that a dynamic member has to reconnect after its connection closes without LeaveGroup. It has longer if its next
    /// heartbeat is due later. Setting: operational.
    public var disconnectGrace: Duration = .seconds(3)
    /// How long after its next heartbeat was due a member is considered dead, if its connection closed without LeaveGroup. The member may
    /// first have to find its coordinator and reconnect. Setting: tuning.
    public var disconnectReturn: Duration = .seconds(1)
    /// How long after a member's connection closes without LeaveGroup the coordinator checks whether all connections of that client are
    /// gone. If so, a group whose members learn of a rebalance only at their next heartbeat starts one during the grace period.
    /// Setting: tuning.
    public var disconnectNotice: Duration = .milliseconds(900)
    /// If more than a fifth of the members' connections, and more than this many, close within a second, the disconnects are not treated as
    /// client failures. Setting: tuning.
    public var disconnectStormMin = 16
    /// Total bytes of one member's protocol metadata. A larger request gets INVALID_REQUEST. Setting: operational.
    public var memberMetadataBytesMax = 1 << 20
    /// Total bytes of the metadata of a group's members, and of the assignments that its leader sends. Each is one log entry. A member that
    /// would exceed the limit gets GROUP_MAX_SIZE_REACHED; assignments get INVALID_REQUEST. Setting: operational.
    public var groupMetadataBytesMax = 16 << 20
    /// Member ids issued and not yet used, per group (KIP-394). Further requests get COORDINATOR_NOT_AVAILABLE. Setting: operational.
    public var pendingMembersMax = 10_000
    /// How long the join phase waits for an issued member id to be used. The id itself stays valid for the session timeout.
    /// Setting: tuning.
    public var pendingAwaitMax: Duration = .seconds(1)
    /// The longest that a new member's JoinGroup waits. Then its client is considered gone and the member is removed. Setting: tuning.
    public var newMemberJoinMax: Duration = .seconds(300)
    /// Deadlines that a shard processes in one turn. The rest wait for the next turn. Setting: tuning.
    public var deadlinesPerTurn = 1000
    /// Groups per shard. Further groups are rejected with COORDINATOR_NOT_AVAILABLE and a log line. Setting: operational.
    public var groupsMax = 100_000
    /// Offsets removed in one operation. Setting: tuning.
    public var offsetsRemovedMax = 1000
    /// How often the offsets of a group that commits are sampled for its offset history. Setting: tuning.
    public var historyInterval: Duration = .seconds(60)
    /// Samples in a group's offset history. At the limit they are thinned out, the older ones more than the newer ones. Setting: tuning.
    public var historySamplesMax = 32
    /// Resets and deletions in a group's offset history. At the limit the oldest is dropped. Setting: tuning.
    public var historyEventsMax = 64
    /// Bytes of the samples in a group's offset history, and again of its resets and deletions. At the limit fewer are kept. A reset or
    /// deletion that is larger by itself is recorded without its offsets. Setting: tuning.
    public var historyBytesMax = 2 << 20
    /// Bytes per shard that keep the offsets of deleted groups while the coordinator has no spare memory. At the limit the oldest deletions
    /// are dropped. A group that needs more than half of it leaves no offset history. Setting: operational.
    public var historyReserveBytes = 128 << 10
    /// Waiting JoinGroup requests per group, which also limits its members regardless of `group.max.size`. Further requests get
    /// GROUP_MAX_SIZE_REACHED. Setting: operational.
    public var parkedMax = 50_000

    /// The longest that a group request or FindCoordinator waits for a coordinator to be elected. Then it gets a retriable error.
    /// Setting: operational.
    public var electionWaitMax: Duration = .seconds(1)
    /// After a coordinator becomes unresponsive, its successor waits this long for members that have not contacted it yet, unless the group
    /// rebalances first. Many clients try no other node until one or two requests have timed out, each after 30 s. After any other
    /// coordinator change, classic members get a third of this time. If one member reconnects within that third, the others get one more
    /// session timeout instead, and Sarama's at least the third. Setting: tuning.
    public var unheardMin: Duration = .seconds(65)
    /// Members that a node tracks per connection. When the connection closes, only the members that used it last count as disconnected.
    /// Setting: operational.
    public var membersPerConnectionMax = 16

    /// The pause between the held heartbeats of a member of the consumer protocol (KIP-848), during which it cannot learn of a change.
    /// Setting: operational.
    public var heartbeatPause: Duration = .milliseconds(100)
    /// Heartbeats per second that a core invites from members of the consumer protocol, half of them from small groups. Above this rate
    /// their interval grows, up to `group.consumer.heartbeat.interval.ms`. Setting: tuning.
    public var heartbeatRateMax = 2400
    /// How long a rebalance of the consumer protocol may stall before the cluster's health reports it. Setting: operational.
    public var rebalanceStallMax: Duration = .seconds(120)
    /// How long a member has to reconnect if its connection closes and its client is not known to be gone.
    /// librdkafka waits up to 10 s between attempts. Setting: tuning.
    public var reconnectWait: Duration = .seconds(12)
    /// The largest assignment that a core computes itself, counted in members, partitions and subscribed topics. A larger one is computed
    /// on a worker thread. Setting: tuning.
    public var inlineAssignmentMax = 2000
    /// Different regular expressions per consumer group. A member with a further one gets GROUP_MAX_SIZE_REACHED. Setting: operational.
    public var expressionsMax = 100

    public init() {}
}
