public import Environment
import KafkaProtocol

/// A partition of a topic, by name.
public struct GroupPartition: Hashable, Sendable {
    public var topic: String
    public var partition: Int32

    public init(topic: String, partition: Int32) {
        self.topic = topic
        self.partition = partition
    }

    public static func == (one: GroupPartition, other: GroupPartition) -> Bool {
        one.partition == other.partition && one.topic.hasSameBytes(as: other.topic)
    }
}

/// What a group has committed for a partition. The order of its fields keeps it at 44 bytes: there are as many as groups times partitions.
public struct CommittedOffset: Equatable, Sendable {
    public var offset: Int64
    /// The client's own words.
    public var metadata: String
    public var committedAt: WallTime
    private var expiry: Int64
    /// The leader epoch of the record before it; -1 if the client told none (KIP-320).
    public var leaderEpoch: Int32

    /// Given by OffsetCommit v2-v4 (`retention_time_ms`): expires then, whatever the settings are. nil: by the settings.
    public var expiresAt: WallTime? {
        get { expiry == .min ? nil : WallTime(milliseconds: expiry) }
        set { expiry = newValue?.milliseconds ?? .min }
    }

    public init(offset: Int64, leaderEpoch: Int32, metadata: String, committedAt: WallTime, expiresAt: WallTime? = nil) {
        self.offset = offset
        self.leaderEpoch = leaderEpoch
        self.metadata = metadata
        self.committedAt = committedAt
        self.expiry = expiresAt?.milliseconds ?? .min
    }
}
