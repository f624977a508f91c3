import Environment
import KafkaRecords

/// A view of one segment for searches. It is created on the partition's core and used on any thread. Later appends and deletions do not
/// change it. ``PartitionLog/adopt(_:)`` passes the file and the index that it has loaded back to the segment.
struct SegmentReader: Sendable {
    let disk: any Disk
    let directory: String
    let id: SegmentID
    /// The offset after the last batch.
    let endOffset: Int64
    /// Bytes of the file that belong to the segment.
    let size: Int64
    let maxTimestamp: Int64
    let maxTimestampOffset: Int64
    let indexInterval: Int
    /// Lacks the delayed bytes, so searches use ``file``.
    private(set) var storedFile: (any DiskFile)?
    private var delayed: DelayedBytes?
    private(set) var index: SegmentIndex?
    private(set) var indexFileCovers: Int64
    private(set) var mayHaveIndexFile: Bool
    /// Which leader epoch each batch must have. Empty if that is not known.
    private(set) var epochs = EpochTable()
    /// The first offset of each known damaged range.
    private(set) var damagedOffsets: [Int64] = []
    /// See ``Segment/outvoted``.
    private(set) var outvoted: Range<Int64>?
    /// Batches from this offset on are not verified while they are in the page cache.
    var trustedFrom = Int64.max
    /// Why the last search failed.
    private(set) var failure: RecordLogError?
    /// Whether a search has used this reader. Otherwise it has learned nothing.
    private(set) var wasSearched = false

    init(_ segment: Segment, of log: PartitionLog) {
        disk = log.disk
        directory = log.directory
        id = segment.id
        endOffset = segment.endOffset
        size = segment.size
        maxTimestamp = segment.maxTimestamp
        maxTimestampOffset = segment.maxTimestampOffset
        indexInterval = log.configuration.indexIntervalBytes
        storedFile = segment.file
        delayed = DelayedWrites(log).bytes(of: segment)
        index = segment.index
        indexFileCovers = segment.indexFileCovers
        mayHaveIndexFile = segment.mayHaveIndexFile
        epochs = log.epochs
        damagedOffsets = segment.damage.map(\.offsets.lowerBound)
        outvoted = segment.outvoted
    }

    /// Creates a reader for the local copy of archived records.
    init(_ file: any DiskFile, of disk: any Disk, offsets: Range<Int64>, size: Int64, index: SegmentIndex) {
        self.disk = disk
        directory = file.path
        id = SegmentID(baseOffset: offsets.lowerBound)
        endOffset = offsets.upperBound
        self.size = size
        maxTimestamp = index.maxTimestamp
        // The real offset is unknown. This lower bound forces a scan for the maximum if the log starts inside the object.
        maxTimestampOffset = offsets.lowerBound
        indexInterval = index.interval
        storedFile = file
        self.index = index
        indexFileCovers = 0
        mayHaveIndexFile = false
    }

    /// Nil while the file is closed.
    var file: (any DiskFile)? { storedFile.map(withDelayedBytes) }
    var baseOffset: Int64 { id.baseOffset }
    var indexPath: String { "\(directory)/\(SegmentFiles.index(id))" }

    /// A reader that opens the files by name again, and so notices if they are gone.
    var reopened: SegmentReader {
        var reader = self
        reader.storedFile = nil
        reader.mayHaveIndexFile = true
        return reader
    }

    /// A reader that only verifies that the file has what this replica wrote.
    var ignoringOutvoted: SegmentReader {
        var reader = self
        reader.outvoted = nil
        return reader
    }

    mutating func closeFile() { storedFile = nil }

    /// Keeps only what ``PartitionLog/adopt(_:)`` needs. No search may follow.
    mutating func finish() {
        closeFile()
        delayed = nil
    }

    private func withDelayedBytes(_ stored: any DiskFile) -> any DiskFile {
        guard let delayed else { return stored }
        return DelayedFile(stored, delayed)
    }

    /// Verifies the batches from `first` up to the file position `end`.
    mutating func verify(from first: BatchScanner.Frame, upTo end: Int64, in file: any DiskFile) throws(RecordLogError) {
        let count = end - first.position
        if first.header.baseOffset >= trustedFrom, file.isInMemory(from: first.position, count: Int(count)) { return }
        do throws(RecordLogError) {
            try verify(first, bytes: count, in: file)
        } catch {
            failure = error
            throw error
        }
    }

    func verify(_ first: BatchScanner.Frame, bytes: Int64? = nil, in file: any DiskFile) throws(RecordLogError) {
        let bytes = bytes ?? Int64(first.size)
        var verifier = BatchVerifier(file, of: self, from: first.position, offset: first.leastOffset, bytes: bytes)
        try verifier.verify(upTo: first.position + bytes)
    }

    /// Runs a search with the segment's index. If an index from a file leads to an invalid batch, the index is rebuilt and the search is
    /// retried once. The segment counts as damaged only if that fails too.
    mutating func searching<Value>(
        _ search: (SegmentIndex, any DiskFile) throws(RecordLogError) -> Value
    ) throws(RecordLogError) -> Value {
        wasSearched = true
        do throws(RecordLogError) {
            let file = try openFile()
            do throws(RecordLogError) {
                return try search(completeIndex(in: file), file)
            } catch {
                guard case .corrupt = error, mayHaveIndexFile, indexFileCovers > 0, damagedOffsets.isEmpty else { throw error }
                // If this fails, the old index stays: it leads to the intact batches after the damage.
                let rebuilt = try complete(SegmentIndex(interval: indexInterval), in: file)
                index = rebuilt
                mayHaveIndexFile = false
                indexFileCovers = 0
                return try search(rebuilt, file)
            }
        } catch {
            failure = error
            throw error
        }
    }

    /// The contents of the segment's index file.
    mutating func encodedIndex() throws(RecordLogError) -> [UInt8] {
        let baseOffset = baseOffset
        return try searching { index, _ throws(RecordLogError) in index.encoded(baseOffset: baseOffset) }
    }

    /// The first batch that holds an offset, or else the next one; nil if there is none.
    ///
    /// - Parameter hint: where the batch with exactly this offset begins, if that is known.
    func batch(
        at offset: Int64, hint: Int64? = nil, _ index: SegmentIndex, _ file: any DiskFile
    ) throws(RecordLogError) -> BatchScanner.Frame? {
        var scanner: BatchScanner
        if let hint {
            scanner = BatchScanner(file, of: self, from: hint, offset: offset)
        } else {
            scanner = BatchScanner(file, of: self, from: index.floor(relativeOffset: offset - baseOffset))
        }
        var previous: BatchScanner.Frame? = nil
        var found: BatchScanner.Frame? = nil
        while found == nil, let frame = try scanner.next() {
            if frame.header.nextOffset > offset { found = frame } else { previous = frame }
        }
        // The offset is in a gap. A damaged header of the batch before it could be the reason.
        if found?.header.baseOffset ?? .max > offset, let previous { try verify(previous, in: file) }
        return found
    }

    mutating func openFile() throws(RecordLogError) -> any DiskFile {
        if let file { return file }
        let path = "\(directory)/\(SegmentFiles.log(id))"
        let opened = try onDisk { () throws(DiskError) in try disk.open(path, .readWrite) }
        storedFile = opened
        return withDelayedBytes(opened)
    }

    /// - Throws: also if the file is shorter than the segment.
    mutating func openCompleteFile() throws(RecordLogError) -> any DiskFile {
        let file = try openFile()
        let found = try onDisk { () throws(DiskError) in try file.size() }
        guard found >= size else { throw .segmentShort(file: file.path, size: found, durable: size, offset: baseOffset) }
        return file
    }

    /// Returns an index that covers the whole segment, loading or extending it as needed.
    private mutating func completeIndex(in file: any DiskFile) throws(RecordLogError) -> SegmentIndex {
        if let index, index.coveredBytes == size { return index }
        if index == nil { _ = try readIndexFile() }
        let complete = try complete(index ?? SegmentIndex(interval: indexInterval), in: file)
        index = complete
        return complete
    }

    /// Extends an index by scanning the part of the segment that it does not cover.
    private func complete(_ known: SegmentIndex, in file: any DiskFile) throws(RecordLogError) -> SegmentIndex {
        var index = known
        let offset = baseOffset + Int64(index.entries.last?.relativeOffset ?? 0)
        var scanner = BatchScanner(file, of: self, from: index.coveredBytes, offset: offset)
        while let frame = try scanner.next() {
            index.note(relativeOffset: frame.header.baseOffset - baseOffset, size: frame.size, maxTimestamp: frame.header.maxTimestamp)
        }
        return index
    }

    /// - Returns: nil if the index file is missing, damaged or may not be read.
    mutating func readIndexFile() throws(RecordLogError) -> SegmentIndex? {
        guard mayHaveIndexFile else { return nil }
        var index: SegmentIndex?
        do throws(DiskError) {
            let bytes = try disk.contents(indexPath, max: SegmentIndex.fileBytesMax)
            index = bytes.flatMap { SegmentIndex(decoding: $0, baseOffset: baseOffset) }
        } catch {
            if error.kind != .notFound, !error.isReadFailure, !error.isDenied { throw .disk(error) }
        }
        mayHaveIndexFile = index != nil
        index?.cut(to: size)
        indexFileCovers = index?.coveredBytes ?? 0
        if self.index == nil { self.index = index }
        return index
    }
}
