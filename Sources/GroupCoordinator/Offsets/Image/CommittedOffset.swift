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

/// A group's committed offset for a partition. The field order keeps it at 44 bytes, since there is one per group and partition.
public struct CommittedOffset: Equatable, Sendable {
    public var offset: Int64
    /// The metadata string that the client committed.
    public var metadata: String
    public var committedAt: WallTime
    private var expiry: Int64
    /// The leader epoch of the last consumed record; -1 if the client sent none (KIP-320).
    public var leaderEpoch: Int32

    /// The expiry time from `retention_time_ms` of OffsetCommit v2-v4, which overrides the broker settings; nil if the settings apply.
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
