/// How a consumer behaves.
public struct ConsumerOptions: Sendable {
    /// Where a partition is begun that has no committed offset, or whose records at the position are gone; nil: `poll` throws then.
    public var start: OffsetSpec? = .earliest
    /// Leaves out aborted transactions, and waits for open ones (`isolation.level=read_committed`).
    public var readsCommitted = true
    /// Records of one poll.
    public var recordsMax = 500
    /// Bytes asked of one node at a time. A first batch that is larger comes all the same.
    public var fetchBytesMax: Int32 = 16 << 20
    /// The same for each partition.
    public var partitionBytesMax: Int32 = 1 << 20
    /// How long a request, or a partition that cannot be read, is tried again before the call throws.
    public var retryTimeout: Duration = .seconds(120)
    /// A member that sends no heartbeat for so long loses its partitions.
    public var sessionTimeout: Duration = .seconds(45)
    /// Also how long it may take to hear of a rebalance.
    public var heartbeatInterval: Duration = .seconds(1)
    /// A member that does not poll for so long leaves its group, and joins again with its next poll.
    public var pollIntervalMax: Duration = .seconds(300)
    /// How long new partitions of the group's topics may go unnoticed.
    public var metadataAgeMax: Duration = .seconds(30)
    /// The preferred one first. All members of a group must have one in common.
    public var assignors: [PartitionAssignor] = [.range, .roundRobin]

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
