package import Environment

/// The result of a ``CheckpointJob``.
package struct CheckpointResult: Sendable {
    /// The last Raft entry that the checkpoint covers.
    package let applied: AppliedPosition
    let cleanedUpTo: Int64
    let sizes: [(segment: SegmentID, size: Int64)]
    var pageFiles: PageFiles
    /// Segments whose indexes were written.
    var indexed: [SegmentReader] = []
    var removed: [SegmentID] = []
    var evictablePages: [CheckpointPage] = []
    var hasMirroredManifest = false

    /// The manifest is in place: the journal may forget the entries up to ``applied``.
    package internal(set) var isDurable = false

    /// The error, if any. After ``DiskError/Kind/syncFailed`` the node must stop. After any other error, the next checkpoint retries the
    /// remaining work. If ``isDurable`` is true, only the removal of obsolete files failed.
    package internal(set) var failure: DiskError?
}
