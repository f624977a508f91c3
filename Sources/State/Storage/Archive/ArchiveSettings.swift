package import ArchiveFormat

/// A topic's tiered storage settings.
package struct ArchiveSettings: Hashable, Sendable {
    /// Whether new records are uploaded (the inverse of `remote.log.copy.disable`). Archived records are readable either way.
    package var takesRecords = true
    /// How long records also stay on the nodes' disks (`local.retention.ms`); nil for as long as in the archive.
    package var localMilliseconds: Int64?
    /// How many bytes of records also stay on the nodes' disks (`local.retention.bytes`); nil for no limit.
    package var localBytes: Int64?
    /// Whether the topic begins with the records that an earlier cluster archived (`archive.origin`).
    package var isRestored = false
    /// Whether a restored partition begins after its last missing object. Otherwise it waits until the object is back.
    package var skipsGaps = false
    /// By partition: its end offset at the recovery point that it is restored to. Without one, it is restored whole.
    package var recoveryEnds: [Int64?] = []
    /// For a restored topic: a leader epoch below all of its own, and not below any of its origin.
    package var restoredEpoch: Int32?
    /// The owner whose manifests are restored; nil for the latest.
    package var restoredOwnerEpoch: UInt32?
    /// Stored with the objects, so that a restore can recreate the topic.
    package var topic: ArchivedTopic

    package init(
        takesRecords: Bool = true, localMilliseconds: Int64? = nil, localBytes: Int64? = nil, isRestored: Bool = false,
        topic: ArchivedTopic = ArchivedTopic()
    ) {
        self.takesRecords = takesRecords
        self.localMilliseconds = localMilliseconds
        self.localBytes = localBytes
        self.isRestored = isRestored
        self.topic = topic
    }
}

/// The status of a partition's archive.
package struct ArchiveReport: Hashable, Sendable {
    /// Bytes in the archive.
    package var bytes: Int64
    /// The number of objects in the archive.
    package var objects: Int
    /// The approximate number of bytes that are waiting for upload.
    package var waitingBytes: Int64 = 0
    /// How long this node has had the oldest record that is waiting; zero if none is.
    package var oldestWaiting: Duration = .zero
    /// Why the last use of the object store failed; nil if it succeeded.
    package var trouble: String?

    package static let withoutArchive =
        "this node has no archive (tiered storage) configured: use the same archive settings as on the other nodes"

    package init(_ archive: PartitionArchive, trouble: String?) {
        bytes = archive.byteCount
        objects = archive.segments.count
        self.trouble = trouble
    }
}
