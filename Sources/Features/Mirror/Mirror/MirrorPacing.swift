package import Environment

/// The intervals and sizes with which mirrored partitions work. The simulator shrinks them.
package struct MirrorPacing: FeatureLimits {
    /// How long the source holds a fetch for partitions that have caught up. New records end the wait.
    package var fetchWait = Duration.milliseconds(500)
    package var fetchBytesMax = 4 << 20
    /// For metadata and offsets.
    package var queryTimeout = Duration.seconds(5)
    /// For requests and responses with records. A backlog's fetch gets three times as long, because it may come from tiered storage.
    package var transferTimeout = Duration.seconds(15)
    package var backOff: ClosedRange<Duration> = .milliseconds(20)...(.seconds(1))
    /// Between two rounds over all partitions, which log their lag and look for late records on the source.
    package var roundInterval = Duration.seconds(2)
    package var metadataInterval = Duration.seconds(30)
    /// Writes that have waited this long without progress get a retriable error.
    package var holdMax = Duration.seconds(5)
    /// How long a drain waits for forwarded writes whose outcome is unknown. One that arrives later is reported as a late record.
    package var settleTime = Duration.milliseconds(500)
    /// A source whose leader epoch stays below that of the mirrored records for this long has lost them, and is not merely stale.
    package var staleEpochMax = Duration.seconds(30)
    /// A new copy gets at least this long for a compacted backlog. With a tiny `delete.retention.ms`, none could succeed otherwise.
    package var firstCopyMin = Duration.seconds(60)

    package init() {}
}

extension Limits {
    package var mirrorPacing: MirrorPacing {
        get { self[MirrorPacing.self] }
        set { self[MirrorPacing.self] = newValue }
    }
}
