/// The broker settings that decisions on groups depend on. `BrokerConfigs` has their defaults. Replay never reads them.
package struct GroupSettings: Equatable, Sendable {
    /// `group.min.session.timeout.ms`, `group.max.session.timeout.ms`.
    package var sessionTimeoutMilliseconds: ClosedRange<Int32>
    /// `group.max.size`.
    package var membersMax: Int32
    /// `offset.metadata.max.bytes`: characters, as Kafka counts them.
    package var offsetMetadataMax: Int
    /// `offsets.retention.minutes`, as milliseconds.
    package var offsetsRetentionMilliseconds: Int64
    /// `offsets.history.retention.minutes`, as milliseconds. 0 turns the offset history off.
    package var historyRetentionMilliseconds: Int64
    /// `offsets.retention.check.interval.ms`.
    package var expiryInterval: Duration

    /// `group.initial.rebalance.delay.ms`.
    package var initialRebalanceDelay = Duration.zero
    package init(
        sessionTimeoutMilliseconds: ClosedRange<Int32>, membersMax: Int32, offsetMetadataMax: Int, offsetsRetentionMilliseconds: Int64,
        historyRetentionMilliseconds: Int64, expiryInterval: Duration
    ) {
        self.sessionTimeoutMilliseconds = sessionTimeoutMilliseconds
        self.membersMax = membersMax
        self.offsetMetadataMax = offsetMetadataMax
        self.offsetsRetentionMilliseconds = offsetsRetentionMilliseconds
        self.historyRetentionMilliseconds = historyRetentionMilliseconds
        self.expiryInterval = expiryInterval
    }
}
