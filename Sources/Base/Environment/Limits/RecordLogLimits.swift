public struct RecordLogLimits: Sendable {
    /// Bytes of the newest batches of a partition kept in memory for consumers at the tail. Older ones are read from the segment files.
    /// Setting: tuning.
    public var tailBytesMax = 4 << 20
    /// Bytes of the newest batches that a node keeps in memory for all its partitions. The partitions that are being written share this
    /// equally. Setting: tuning.
    public var nodeTailBytesMax = 64 << 20
    /// Maximum decompressed size of a batch during a search by timestamp. At the limit the search returns the batch's first offset.
    /// Setting: tuning.
    public var searchBytesMax = 256 << 20
    /// Idempotent producers whose last batches a partition remembers in order to detect duplicates. Unless this is set, those beyond
    /// 10,000 need free memory. At the limit it forgets the eighth of them that wrote least recently, and reports that.
    /// Setting: operational.
    public var producersMax = Int(Int32.max) {
        didSet { producersAssured = producersMax }
    }
    /// The producers that a partition may remember however little memory is left.
    public private(set) var producersAssured = 10_000
    /// Aborted transactions after which a partition starts a new segment. It keeps up to twice as many in memory, and the older ones in an
    /// index next to each segment. Setting: tuning.
    public var abortedPerSegment = 10_000
    /// Segments, or other pages, that one page of a partition's checkpoint lists. At the limit another page begins.
    public var checkpointPageEntries = 64
    /// Segment files that a node keeps open, but always under half of its open file limit. At the limit it closes a file that has not
    /// been written recently, and opens it again on demand. Setting: tuning.
    public var openFilesMax = 100_000
    /// From this many partitions on a node, small appends wait in memory for a larger write. The kernel writes the ends of fewer files
    /// without delaying the journal.
    public var delayingPartitionsMin = 128
    /// With a smaller share of ``nodeTailBytesMax``, a partition writes at once. Smaller delayed writes would cost too many operations.
    public var delayingShareBytesMin = 32 << 10
    /// Descriptors that the process may use before segment files make room for connections. The server derives it from its open file limit.
    public var descriptorsMax = Int.max

    /// Time between two looks for segments that retention takes (Kafka: `log.retention.check.interval.ms`). On a disk below its reserve
    /// they are looked for every ten seconds.
    public var retentionInterval: Duration = .seconds(300)

    public init() {}
}
