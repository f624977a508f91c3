/// Limits of the delivery state of share groups.
public struct ShareLimits: Sendable {
    /// Share groups that have state in one partition. A further group is not assigned the partition. Setting: operational.
    public var partitionGroupsMax = 1000
    /// Share sessions of one group on one node. A further one is rejected with `SHARE_SESSION_LIMIT_REACHED`. Setting: operational.
    public var groupSessionsMax = 5000
    /// Ranges of unfinished records of one share group in one partition. At the limit the group gets retries, but no new records.
    /// Setting: operational.
    public var unfinishedRangesMax = 2_000_000
    /// Records that a partition queues by key for one group with `share.ordering=key`, a few for each key. Later records wait.
    /// Setting: operational.
    public var orderedRecordsMax = 500_000
    /// Ranges of failed records that a partition remembers for one group. The oldest are forgotten, and their redrive must be forced.
    public var failedRangesMax = 100_000
    /// The longest that writing a dead letter may fail before the node reports `dead_letters_stalled`. Setting: operational.
    public var deadLetterStallMax: Duration = .seconds(10)

    public init() {}
}
