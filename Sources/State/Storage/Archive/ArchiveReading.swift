package import ArchiveFormat
package import Environment
package import RecordLog

/// Gives the partitions of one core local copies of the segments that are not on this disk. A feature implements it.
package protocol ArchiveReading: AnyObject {
    typealias Completion = (Result<ColdSegment, StorageError>) -> Void

    /// Passes a local copy to `done`, on this core. Downloads it first if necessary.
    /// - Parameter offset: the copy holds this offset, and may be a part of the object. Nil asks for the whole object.
    func findOrDownload(_ segment: ArchivedSegment, at offset: Int64?, of partition: PartitionState, done: @escaping Completion)
    /// Starts a download, unless the records are cached, or a download of the object is running or has just failed.
    /// - Returns: whether the records must wait for a download. If not, ``findOrDownload(_:at:of:done:)`` calls back at once.
    func startDownload(_ segment: ArchivedSegment, at offset: Int64?, of partition: PartitionState) -> Bool
    func isDownloading(_ segment: ArchivedSegment, of partition: PartitionState) -> Bool

    // Hints before and after a consumer's read.
    func noteConsumer(at offset: Int64, of partition: PartitionState)
    func readAhead(of offset: Int64, in segment: ArchivedSegment, of partition: PartitionState)

    func dropCopies(where isObsolete: (RaftGroupID, ArchivedSegment) -> Bool)
    /// Drops the copy that an error shows to be damaged, if any. The next read downloads it again.
    func dropCopy(damagedBy error: RecordLogError)
}

extension PartitionState {
    package var archive: PartitionArchive { image.archive }
    package var leadingArchiver: (any PartitionArchiving)? { leadership?.archiver }

    /// Call it when a download ends. The fetches whose reads returned `.downloading` then read again.
    package func wakeConsumers(of segment: ArchivedSegment) { waiters.wake(below: segment.endOffset, stable: segment.endOffset) }
}
