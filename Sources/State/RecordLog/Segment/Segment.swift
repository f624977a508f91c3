import Environment

/// One segment file of a partition: batches from its base offset on. Confined to the partition's core.
final class Segment {
    /// Names the file.
    var id: SegmentID
    /// The offset after the last batch.
    var endOffset: Int64
    /// Bytes that belong to the log, including ``DelayedWrites``. Any further bytes of the file are written ahead of their commit, or left
    /// from a failed write.
    var size: Int64 = 0
    /// The file's size when the log was opened. The previous process may have served all of these bytes, and its sockets outlive it.
    var inheritedSize: Int64 = 0
    /// This process has allocated disk space for ``DelayedWrites`` up to this position.
    var allocatedSize: Int64 = 0
    /// The log has appended here while it delayed writes, so this process or an earlier one may have allocated space in the file.
    var mayBePreallocated = false
    /// Such a file has grown past its allocated space. XFS then adds up to the file's size, and frees that only in a truncation.
    var hasOutgrownAllocation = false
    /// The size that the last checkpoint synced and recorded in the manifest.
    var durableSize: Int64 = 0
    /// The largest timestamp of the first batch; -1 if it had none.
    var firstTimestamp: Int64 = -1
    /// The largest timestamp; -1 for none.
    var maxTimestamp: Int64 = -1
    /// The base offset of the first batch that has `maxTimestamp`.
    var maxTimestampOffset: Int64 = -1
    /// Open while in use or dirty, unless ``OpenSegments`` has evicted it. Set it with ``keep(_:in:)``.
    var file: (any DiskFile)?
    /// The bytes below this size may have been written back while the file was closed. Unbounded from an eviction until the file is opened.
    private(set) var unwatchedSize: Int64 = 0
    /// Whether the segment has a slot in ``OpenSegments``.
    var isInRing = false
    /// Whether a batch was appended since ``OpenSegments`` last passed the segment.
    var wasWritten = false
    /// Whether the segment is in a page, and among the ``PartitionLog/awakeSegments``.
    var isAwake = false
    /// Loaded on demand. It may not cover the latest appends.
    var index: SegmentIndex?
    /// Bytes of the segment that the index file is known to cover.
    var indexFileCovers: Int64 = 0
    /// The next batch starts a new segment.
    var isClosed = false
    /// False if the index file is known to be missing or unusable. While it is true, a loaded index may have come from that file.
    var mayHaveIndexFile = true
    /// The most recently found comes last.
    var damage: [SegmentDamage] = []
    /// From the first to the last batch that differs from those of most replicas.
    var outvoted: Range<Int64>?

    init(_ id: SegmentID) {
        self.id = id
        endOffset = id.baseOffset
    }

    /// The least offset that the first batch can have.
    var baseOffset: Int64 { id.baseOffset }

    var isDirty: Bool { size > durableSize }

    /// Whether a truncation may free space past the file's end. It would wait for the disk while the segment is dirty.
    func hasUnusedSpace(isActive: Bool) -> Bool { !isDirty && (hasOutgrownAllocation || (!isActive && allocatedSize > 0)) }

    /// Call it when the next batch may not be the one that the previous process appended here. It then starts a new segment.
    func preserveInheritedBytes() {
        if inheritedSize > size { isClosed = true }
    }

    /// Holds a file that was just opened.
    /// - Parameter open: nil if the open files are not limited.
    func keep(_ file: (any DiskFile)?, in open: OpenSegments?) {
        guard let file else { return }
        self.file = file
        unwatchedSize = min(unwatchedSize, size)
        open?.add(self)
    }

    /// Closes the file, even if it is dirty: see ``DirtySegment``. An append that has written to it may still increase the size.
    func evict() {
        guard file != nil else { return }
        distrustUnsyncedBytes()
        if isDirty { file = nil } else { release() }
    }

    /// Has the next checkpoint read back the bytes that it syncs.
    func distrustUnsyncedBytes() { unwatchedSize = .max }

    /// Whether a batch has to go into a new segment (Kafka: `LogSegment.shouldRoll`), once this one has `size` bytes.
    func mustRoll(
        before batch: LogBatch, of bytes: Int, at size: Int64, firstTimestamp: Int64, _ configuration: LogConfiguration
    ) -> Bool {
        guard size > 0 else { return false }
        if isClosed { return true }
        if size > configuration.segmentBytes - Int64(bytes) || size + Int64(bytes) > Int64(UInt32.max) { return true }
        if batch.lastOffset - baseOffset > Int64(Int32.max) { return true }
        guard firstTimestamp >= 0, batch.maxTimestamp > firstTimestamp else { return false }
        return batch.maxTimestamp - firstTimestamp > configuration.segmentTime.milliseconds
    }

    /// Updates the segment's metadata for a batch that has been appended to the file.
    func commit(_ batch: LogBatch, size batchSize: Int) {
        if size == 0 { firstTimestamp = batch.maxTimestamp }
        if batch.maxTimestamp > maxTimestamp {
            maxTimestamp = batch.maxTimestamp
            maxTimestampOffset = batch.baseOffset
        }
        // An incomplete index is left alone. The next search that needs it completes it on a worker thread.
        if index?.coveredBytes == size {
            index?.note(relativeOffset: batch.baseOffset - baseOffset, size: batchSize, maxTimestamp: batch.maxTimestamp)
        }
        size += Int64(batchSize)
        if mayBePreallocated, size > allocatedSize { hasOutgrownAllocation = true }
        wasWritten = true
        endOffset = batch.lastOffset + 1
    }

    /// A sealed segment's index is written once. The active segment's index is written when scanning the unindexed part would be slow.
    func wantsIndexFile(isActive: Bool) -> Bool { isActive ? size - indexFileCovers >= Self.indexFileLagMax : size > indexFileCovers }

    func forgetIndexFile() {
        indexFileCovers = 0
        mayHaveIndexFile = false
    }
}

extension Segment {
    /// The active segment's index file is rewritten when it lags by this many bytes. This bounds the scan that completes the index.
    static let indexFileLagMax: Int64 = 4 << 20

    /// Sealed segments kept open per partition. At the limit the oldest is closed.
    static let sealedFilesOpenMax = 3

    /// Closes the file, and drops the index if it is cheap to reload.
    func release() {
        file = nil
        if size - indexFileCovers < Self.indexFileLagMax { index = nil }
    }
}
