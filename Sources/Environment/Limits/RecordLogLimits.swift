public struct RecordLogLimits: Sendable {
    /// Bytes of the newest batches of a partition kept in memory for consumers at the tail. Older ones are read from the segment files.
    public var tailBytesMax = 4 << 20
    /// Bytes of the newest batches that a node keeps in memory for all its partitions. With many partitions, each is limited to its share
    /// of this.
    public var nodeTailBytesMax = 64 << 20
    /// Maximum decompressed size of a batch during a search by timestamp. At the limit the search returns the batch's first offset.
    public var searchBytesMax = 256 << 20
    /// Idempotent producers whose last batches a partition remembers in order to detect duplicates. At the limit it forgets the eighth of
    /// them that wrote least recently.
    public var producersMax = 10_000
    /// Aborted transactions with records in one partition: what consumers must be told of them is kept in memory, 32 bytes each. Beyond it no other begins there
    /// until retention or compaction has removed some.
    public var abortedTransactionsMax = 500_000

    /// Time between two looks for segments that retention takes (Kafka: `log.retention.check.interval.ms`). On a disk below its reserve they are looked
    /// for every ten seconds.
    public var retentionInterval: Duration = .seconds(300)

    public init() {}
}
