package import Environment
import Synchronization

/// What a compaction may remove, and the resources that it may use.
package struct CleaningRules: Sendable {
    /// Milliseconds since the epoch.
    package var now: Int64
    package var corrections = ClockCorrections()
    /// How long a tombstone is retained after the first compaction that sees it (Kafka: `delete.retention.ms`).
    package var tombstoneMilliseconds: Int64
    /// Tombstones at or after this offset are retained regardless of age: another replica may still have the records that they delete.
    package var tombstonesGoBelow: Int64
    /// The records of these transactions are removed.
    package var aborted = AbortedRanges()
    /// Small segments are merged up to this size (Kafka: `segment.bytes`).
    package var segmentBytes: Int64
    /// Memory for the key table. If the keys do not fit, only the oldest part of the log is compacted, and the rest in a later run.
    package var keyBytesMax: Int
    /// The maximum decompressed size of a batch.
    package var batchBytesMax: Int
    /// Bytes that must stay free on the disk. The compaction stops if a new segment would leave less.
    package var freeBytesMin: Int64

    package init(
        now: Int64, tombstoneMilliseconds: Int64, tombstonesGoBelow: Int64, segmentBytes: Int64, keyBytesMax: Int = 128 << 20,
        batchBytesMax: Int = 256 << 20, freeBytesMin: Int64 = 0
    ) {
        self.now = now
        self.tombstoneMilliseconds = tombstoneMilliseconds
        self.tombstonesGoBelow = tombstonesGoBelow
        self.segmentBytes = segmentBytes
        self.keyBytesMax = keyBytesMax
        self.batchBytesMax = batchBytesMax
        self.freeBytesMin = freeBytesMin
    }
}

/// A flag that stops a compaction early, for example because its partition is being deleted.
final class CleaningStop: Sendable {
    private let stopped = Atomic(false)

    var isSet: Bool { stopped.load(ordering: .relaxed) }
    func set() { stopped.store(true, ordering: .relaxed) }
}
