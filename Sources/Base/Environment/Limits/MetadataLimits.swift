public struct MetadataLimits: Sendable {
    /// Partitions in the cluster. At the limit new topics and partitions are rejected (`POLICY_VIOLATION`). Setting: operational.
    public var partitionsMax = 200_000
    /// The process's limit on open files. It limits the partitions of nodes that keep all their files open.
    public var processFilesMax = Int.max
    /// Whether the node's files have no names, so that it cannot close them.
    public var isEphemeral = false
    /// Partitions that one request may create. More are rejected (`POLICY_VIOLATION`), so that a request's entries and the log stay small.
    /// Setting: operational.
    public var partitionsPerRequestMax = 10_000
    /// The longest that a request waits for the partitions that it created to have leaders, regardless of its own timeout. Then it returns
    /// without them. Setting: operational.
    public var leaderWaitMax: Duration = .seconds(5)
    /// The longest that Metadata waits for leaders of partitions that have none, so that an election costs clients less than their
    /// back-off. Then it tells that there is none.
    public var electionWaitMax: Duration = .milliseconds(300)
    /// How long a node may be down before it is no longer advertised to clients (Kafka: `broker.session.timeout.ms`). Setting: operational.
    public var absenceMax: Duration = .seconds(9)
    /// How long a node may be unresponsive, with its connections still open, before it is no longer advertised to clients. Until then,
    /// clients wait for responses that never arrive. Setting: tuning.
    public var silenceMax: Duration = .seconds(1)
    /// How long a node must be down before healing replaces its replicas. Setting: operational.
    public var healDelay: Duration = .seconds(900)
    /// Topics that one Metadata request may create automatically. Further topics are reported as unknown. Setting: tuning.
    public var autoCreatedPerRequestMax = 1000
    /// Bytes of one setting's value. A longer one is refused (`INVALID_CONFIG`).
    public var configValueBytesMax = 32 << 10
    /// Bytes of the setting values of all topics, not counting the first KiB of each topic. More are rejected (`POLICY_VIOLATION`).
    /// Setting: operational.
    public var largeTopicConfigBytesMax = 64 << 20
    /// Bytes of the name and the setting values of one consumer group with settings of its own. More are rejected (`POLICY_VIOLATION`).
    public var groupConfigBytesMax = 4 << 10
    /// Estimated memory of the settings of all groups. More are rejected (`POLICY_VIOLATION`).
    public var allGroupConfigBytesMax = 64 << 20
    /// Partitions in one answer of DescribeTopicPartitions (Kafka: `max.request.partition.size.limit`); the rest comes by its cursor.
    public var describedPartitionsMax = 2000
    /// Partitions in a Metadata response that a core describes itself. A worker thread describes and encodes a larger one.
    public var inlinePartitionsMax = 2000

    /// How long the feature level stays after the last node's upgrade, so that the nodes can be rolled back. It then rises.
    public var rollbackWindow: Duration = .seconds(86_400)

    public init() {}

    /// How many partitions the cluster may have, and what to change to get more.
    public var partitionLimit: (count: Int, remedy: String) {
        let raise = "raise the open file limit of \(processFilesMax) (ulimit -n, LimitNOFILE)"
        if isEphemeral, processFilesMax / 8 < partitionsMax {
            return (processFilesMax / 8, "\(raise), because an ephemeral node keeps all files open")
        }
        return (partitionsMax, "raise `limits.metadata.partitions-max`")
    }

    /// Names the limit that rejects `count` new partitions in a cluster that has `existing` ones.
    public func refusal(ofPartitions count: Int, beside existing: Int) -> String {
        let limit = partitionLimit
        let cause =
            count > limit.count - existing
            ? "the cluster has \(existing) and may have at most \(limit.count); delete unused topics, or \(limit.remedy)"
            : "a request may create at most \(partitionsPerRequestMax) (`limits.metadata.partitions-per-request-max`)"
        return "\(count) more partitions are too many: \(cause)"
    }
}
