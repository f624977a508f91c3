package import Environment
import KafkaProtocol

/// A partition of a topic, by name.
package struct GroupPartition: Hashable, Sendable {
    package var topic: String
    package var partition: Int32

    package init(topic: String, partition: Int32) {
        self.topic = topic
        self.partition = partition
    }

    package static func == (one: GroupPartition, other: GroupPartition) -> Bool {
        one.partition == other.partition && one.topic.hasSameBytes(as: other.topic)
    }
}

/// A group's committed offset for a partition. The field order keeps it at 44 bytes, since there is one per group and partition.
package struct CommittedOffset: Equatable, Sendable {
    package var offset: Int64
    /// The metadata string that the client committed.
    package var metadata: String
    package var committedAt: WallTime
    private var expiry: Int64
    /// The leader epoch of the last consumed record; -1 if the client sent none (KIP-320).
    package var leaderEpoch: Int32

    /// The expiry time from `retention_time_ms` of OffsetCommit v2-v4, which overrides the broker settings; nil if the settings apply.
    package var expiresAt: WallTime? {
        get { expiry == .min ? nil : WallTime(milliseconds: expiry) }
        set { expiry = newValue?.milliseconds ?? .min }
    }

    package init(offset: Int64, leaderEpoch: Int32, metadata: String, committedAt: WallTime, expiresAt: WallTime? = nil) {
        self.offset = offset
        self.leaderEpoch = leaderEpoch
        self.metadata = metadata
        self.committedAt = committedAt
        self.expiry = expiresAt?.milliseconds ?? .min
    }
}
