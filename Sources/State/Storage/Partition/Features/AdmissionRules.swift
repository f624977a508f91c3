/// How a partition's features change which requests it accepts. See ``FeatureSection/restrict(_:settings:)``.
///
/// The rules are plain values, so a produce or a fetch calls no feature unless the partition has a ``PartitionSource``.
package struct AdmissionRules {
    /// The partition must begin with the records of an earlier cluster, and serves no request until its leader has logged them.
    package var isToBeRestored = false
    /// Another log decides this one's records, markers and deletions. Producers' batches go to the leader's ``PartitionSource``.
    package var hasSource = false
    /// The log has the offsets and leader epochs of its source. A new leader begins no epoch.
    package var hasSourceEpochs = false
    /// Only the rest of the open transactions may be appended.
    package var isClosing = false
    /// Offsets may be missing although the partition is not compacted.
    package var mayHaveGaps = false
    /// Batches that were acknowledged elsewhere may be missing below this offset; -1 if none are.
    package var lastGap: Int64 = -1
    /// The earlier batches of an unknown producer may never arrive.
    package var mayLackFirstBatches = false
}

/// The log that a partition's leader copies, and to which it forwards writes.
package protocol PartitionSource: AnyObject {
    /// The end of the source's partition; nil until this leader has learned it.
    var sourceEnd: Int64? { get }
    /// The source's latest offset, if the copy is on its way there. Nil while the copy reconnects, and otherwise 0.
    func expectedEnd(committedOnly: Bool) -> Int64?
    /// Whether the copy is, or may be, working through a backlog.
    var isCatchingUp: Bool { get }
    /// Whether the source would reject a fetch at this offset, which is past the log end. False until the source has confirmed that.
    func isPastSourceEnd(_ offset: Int64) -> Bool
    /// Whether a producer's batch must wait. See ``StorageEngine/isBusy(for:in:)``.
    func holds(_ batch: AppendBatch) -> Bool
    func forward(_ batch: AppendBatch, done: @escaping (Result<AppendOutcome, StorageError>) -> Void)
    /// Has the source delete its records below the offset, or all for -1. `done` gets the source's new log start offset.
    func deleteRecords(before offset: Int64, done: @escaping (Result<Int64, StorageError>) -> Void)
    /// Called during replay.
    func entriesApplied()
}
