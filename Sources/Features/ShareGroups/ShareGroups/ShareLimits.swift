package import Environment

/// Limits of the delivery state of share groups.
package struct ShareLimits: FeatureLimits {
    /// Share groups that have state in one partition. A further group is not assigned the partition. Beyond 1,000, a further group also
    /// needs half of the memory of share groups to be free. Setting: operational.
    package var partitionGroupsMax = Int(Int32.max)
    /// Share sessions of one group on one node. A further one is rejected with `SHARE_SESSION_LIMIT_REACHED`. Setting: operational.
    package var groupSessionsMax = 5000
    /// Ranges of unfinished records of one share group in one partition. At the limit the group gets retries, but no new records.
    /// Setting: operational.
    package var unfinishedRangesMax = 2_000_000
    /// Records that a partition queues by key for one group with `share.ordering=key`, a few for each key. Later records wait.
    /// Setting: operational.
    package var orderedRecordsMax = 500_000
    /// Ranges of failed records that a partition remembers for one group. The oldest are forgotten, and their redrive must be forced.
    package var failedRangesMax = 100_000
    /// The longest that writing a dead letter may fail before the node reports `dead_letters_stalled`. Setting: operational.
    package var deadLetterStallMax: Duration = .seconds(10)

    package init() {}
}

extension Limits {
    package var shares: ShareLimits {
        get { self[ShareLimits.self] }
        set { self[ShareLimits.self] = newValue }
    }
}
