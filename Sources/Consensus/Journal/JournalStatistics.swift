public import Environment

/// What the journal has done since it was opened, and what it holds; for metrics and tests.
public struct JournalStatistics: Sendable, Equatable {
    /// Gathered writes, each followed by one sync.
    public var flushes = 0
    public var batches = 0
    /// The number of the last synced flush. It continues across restarts.
    public var durableFlush: UInt64 = 0
    /// How long syncs took. Empty if the journal has no clock.
    public var syncs = DurationHistogram()
    /// Bytes written, with headers and padding.
    public var bytesWritten: Int64 = 0
    /// The part of `bytesWritten` that was re-appended to free old segments.
    public var bytesReappended: Int64 = 0
    /// Segment files in use.
    public var segments = 0
    /// Bytes of records in those files, including dead records.
    public var totalBytes: Int64 = 0
    /// Bytes of entries not yet released.
    public var uncheckpointedBytes: Int64 = 0
    /// Segment files that were reused, and files that were deleted instead of kept as spares.
    public var segmentsRecycled = 0
    public var segmentsRemoved = 0
    /// The size of the torn flush that recovery discarded.
    public var tornBytesCut: Int64 = 0

    public init() {}
}
