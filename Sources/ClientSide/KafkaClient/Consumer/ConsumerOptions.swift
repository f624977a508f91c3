/// The settings of a consumer.
public struct ConsumerOptions: Sendable {
    /// Where to start in a partition that has no committed offset, or whose position is out of range. If nil, `poll` throws instead.
    ///
    /// If the log was truncated below the position, the consumer continues at the first new record. If this is nil, `poll` throws
    /// `OFFSET_OUT_OF_RANGE` with that offset.
    public var start: OffsetSpec? = .earliest
    /// Skips aborted transactions, and waits for open ones (`isolation.level=read_committed`).
    public var readsCommitted = true
    /// The maximum number of records that one poll returns.
    public var recordsMax = 500
    /// The maximum bytes per fetch from one node. The first batch is returned even if it is larger.
    public var fetchBytesMax: Int32 = 16 << 20
    /// The same limit for each partition.
    public var partitionBytesMax: Int32 = 1 << 20
    /// How long a failing request or partition is retried before the call throws.
    public var retryTimeout: Duration = .seconds(120)
    /// A member that sends no heartbeat for this long loses its partitions.
    public var sessionTimeout: Duration = .seconds(45)
    /// The time between heartbeats, which is also how long it may take to notice a rebalance.
    public var heartbeatInterval: Duration = .seconds(1)
    /// A member that does not poll for this long leaves its group, and rejoins on its next poll.
    public var pollIntervalMax: Duration = .seconds(300)
    /// How long new partitions of the group's topics may go unnoticed.
    public var metadataAgeMax: Duration = .seconds(30)
    /// In order of preference. All members of a group must have one assignor in common.
    public var assignors: [PartitionAssignor] = [.range, .roundRobin]
    /// The maximum size of a decompressed batch in bytes. A larger batch is an error.
    package var batchBytesMax = 128 << 20
    /// If true, a partition without a reachable leader neither delays nor fails a poll while others can be read.
    package var toleratesOutages = false

    public init() {}

    func check() throws(KafkaClientError) {
        guard recordsMax > 0, fetchBytesMax > 0, partitionBytesMax > 0 else {
            throw .invalid("recordsMax, fetchBytesMax and partitionBytesMax must be above 0")
        }
        guard heartbeatInterval > .zero, heartbeatInterval < min(sessionTimeout, pollIntervalMax) else {
            throw .invalid("heartbeatInterval must be above 0, and below sessionTimeout and pollIntervalMax")
        }
        if assignors.isEmpty { throw .invalid("assignors must name at least one") }
    }
}
