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
        bytes = archive.archivedBytes
        objects = archive.segments.count
        self.trouble = trouble
    }
}
