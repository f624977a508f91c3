public struct MetadataLimits: Sendable {
    /// Partitions in the cluster, or half of the node's open file limit if that is less, because each partition needs a file. At the limit
    /// new topics and partitions are rejected (`POLICY_VIOLATION`).
    public var partitionsMax = 200_000
    /// Partitions that one request may create. More are rejected (`POLICY_VIOLATION`), so that a request's entries and the log stay small.
    public var partitionsPerRequestMax = 10_000
    /// The longest that a request waits for the partitions that it created to have leaders, regardless of its own timeout. Then it returns
    /// without them.
    public var leaderWaitMax: Duration = .seconds(5)
    /// The longest that Metadata waits for leaders of partitions that have none, so that an election costs clients less than their
    /// back-off. Then it tells that there is none.
    public var electionWaitMax: Duration = .milliseconds(300)
    /// How long a node may be down before it is no longer advertised to clients (Kafka: `broker.session.timeout.ms`).
    public var absenceMax: Duration = .seconds(9)
    /// How long a node may be unresponsive, with its connections still open, before it is no longer advertised to clients. Until then,
    /// clients wait for responses that never arrive.
    public var silenceMax: Duration = .seconds(1)
    /// Topics that one Metadata request may create automatically. Further topics are reported as unknown.
    public var autoCreatedPerRequestMax = 1000
    /// Bytes of one setting's value. A longer one is refused (`INVALID_CONFIG`).
    public var configValueBytesMax = 32 << 10
    /// Bytes of the setting values of all topics, not counting the first KiB of each topic. More are rejected (`POLICY_VIOLATION`).
    public var largeTopicConfigBytesMax = 64 << 20
    /// Bytes of the name and the setting values of one consumer group with settings of its own. More are rejected (`POLICY_VIOLATION`).
    public var groupConfigBytesMax = 4 << 10
    /// Consumer groups with settings of their own. At the limit those of further groups are refused (`POLICY_VIOLATION`).
    public var configuredGroupsMax = 10_000
    /// Partitions in one answer of DescribeTopicPartitions (Kafka: `max.request.partition.size.limit`); the rest comes by its cursor.
    public var describedPartitionsMax = 2000

    public init() {}
}
