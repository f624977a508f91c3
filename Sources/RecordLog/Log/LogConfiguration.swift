public import Environment

/// The settings of a partition's log. They may change while the log is open.
public struct LogConfiguration: Sendable {
    /// The maximum size of a segment (Kafka: `segment.bytes`). A batch that is larger than this gets a segment of its own.
    public var segmentBytes: Int64 = 1 << 30
    /// A batch that is more than this much newer than the segment's first batch starts a new segment (Kafka: `segment.ms`).
    public var segmentTime: Duration = .seconds(7 * 24 * 3600)
    /// Bytes between two entries of a segment's offset index (Kafka: `index.interval.bytes`). Existing indexes keep their interval.
    public var indexIntervalBytes = 4096
    public var limits = RecordLogLimits()
    /// A bug to inject, for tests.
    public var mutant: Mutant?

    public init() {}
}
