import Environment

/// A segment that a checkpoint must sync. Created on the partition's core, and synced on a worker thread.
///
/// Linux reports a failed write-back to a descriptor that is opened later, unless it has dropped the inode from memory in between. It then
/// has dropped the file's pages too, so reading the bytes shows whether the disk has them. Bytes whose file was closed before they were
/// synced are therefore verified after the sync.
struct DirtySegment: Sendable {
    private enum Source {
        /// The file has been open since the first unsynced write.
        case open(any DiskFile)
        case evicted(SegmentReader)
    }

    private let source: Source
    /// The position of the first unsynced byte.
    private let position: Int64
    private let size: Int64

    /// The disk starts the writeback of earlier bytes while they are appended.
    private static let unwrittenBytesMax: Int64 = 256 << 10

    init(_ segment: Segment, of log: PartitionLog) throws(RecordLogError) {
        if segment === log.segments.last { try DelayedWrites(log).write() }
        position = segment.durableSize
        size = segment.size
        source =
            segment.unwatchedSize > segment.durableSize
            ? .evicted(SegmentReader(segment, of: log).ignoringOutvoted)
            : .open(try log.file(of: segment))
    }

    /// Writes the newest bytes to the device, so that the next sync of any file also commits their place. Blocks.
    func writeOut() throws(DiskError) {
        let start = max(position, size - Self.unwrittenBytesMax)
        if case .open(let file) = source, start < size { try file.writeOut(from: start, count: Int(size - start)) }
    }

    /// Blocks.
    /// - Throws: ``DiskError/Kind/syncFailed`` if unsynced bytes are lost. The node then stops, and replays them from the journal.
    func sync() throws(DiskError) {
        switch source {
        case .open(let file): try file.syncAppended(from: position)
        case .evicted(var reader):
            do throws(RecordLogError) {
                let file = try reader.openCompleteFile()
                try onDisk { () throws(DiskError) in try file.syncAppended(from: position) }
                var verifier = BatchVerifier(file, of: reader, from: position, offset: reader.baseOffset, bytes: reader.size - position)
                try verifier.verify(upTo: reader.size)
            } catch {
                if case .disk(let failure) = error, error.damagedFile == nil { throw failure }
                throw DiskError(.syncFailed, operation: "verify (\(error))", path: "\(reader.directory)/\(SegmentFiles.log(reader.id))")
            }
        }
    }
}
