import Environment
import KafkaRecords
import NIOCore

/// The next generation of some segments, while it is written. As long as it would be the same as the one segment that it is made of, nothing is.
struct CleanedSegment {
    private let disk: any Disk
    private let directory: String
    private let id: SegmentID
    /// Of what is in it; `id` alone is right from the beginning.
    private(set) var entry: Manifest.SegmentEntry
    private(set) var index: SegmentIndex
    private(set) var file: (any DiskFile)?
    /// The one segment that this begins like, and how many bytes of it are not written here yet.
    private var source: (file: any DiskFile, size: Int64)?
    private var waiting = ByteBuffer()
    private var written: Int64 = 0

    /// So much is written out at a time: more would hold up the journal's syncs.
    private static let writeBytes = 1 << 18

    /// - Parameter source: the only segment that goes into it; nil if there are several.
    init(_ disk: any Disk, directory: String, id: SegmentID, indexInterval: Int, source: (any DiskFile)?) {
        self.disk = disk
        self.directory = directory
        self.id = id
        self.source = source.map { ($0, 0) }
        index = SegmentIndex(interval: indexInterval)
        entry = Manifest.SegmentEntry(
            id: id, endOffset: id.baseOffset, size: 0, firstTimestamp: -1, maxTimestamp: -1, maxTimestampOffset: -1)
    }

    /// Whether it has everything that its source has, so far.
    var isSame: Bool { source != nil }

    mutating func append(_ batch: ByteBuffer, isSame: Bool) throws(RecordLogError) {
        if !isSame { try differ() }
        note(try header(of: batch))
        if source != nil {
            source?.size += Int64(batch.readableBytes)
            return
        }
        waiting.writeImmutableBuffer(batch)
        if waiting.readableBytes >= Self.writeBytes { try write() }
    }

    /// From here on it has something else than its source.
    mutating func differ() throws(RecordLogError) {
        guard let (file, size) = source else { return }
        source = nil
        var done: Int64 = 0
        while done < size {
            let count = Int(min(Int64(Self.writeBytes), size - done))
            try SegmentRegion(file: file, position: done, count: count).append(to: &waiting)
            done += Int64(count)
            try write()
        }
    }

    /// Makes it durable, but for its name.
    mutating func finish() throws(RecordLogError) {
        try write()
        if let file { try onDisk { () throws(DiskError) in try file.sync() } }
    }

    /// Removes what there is of it.
    func discard() throws(DiskError) { if file != nil { try disk.removeIfThere(path) } }

    private var path: String { "\(directory)/\(SegmentFiles.log(id))" }

    private func header(of batch: ByteBuffer) throws(RecordLogError) -> RecordBatchHeader {
        do throws(RecordsError) { return try RecordBatchHeader(parsing: batch) } catch {
            violated("a batch that compaction read or built must be valid: \(error)")
        }
    }

    private mutating func note(_ header: RecordBatchHeader) {
        if entry.size == 0 { entry.firstTimestamp = header.maxTimestamp }
        if header.maxTimestamp > entry.maxTimestamp {
            entry.maxTimestamp = header.maxTimestamp
            entry.maxTimestampOffset = header.baseOffset
        }
        index.note(relativeOffset: header.baseOffset - id.baseOffset, size: header.sizeInBytes, maxTimestamp: header.maxTimestamp)
        entry.size += Int64(header.sizeInBytes)
        entry.endOffset = header.nextOffset
    }

    private mutating func write() throws(RecordLogError) {
        guard waiting.readableBytes > 0 else { return }
        let file: any DiskFile
        if let known = self.file { file = known } else { file = try create() }
        try onDisk { () throws(DiskError) in
            let raw = waiting.withUnsafeReadableBytesWithStorageManagement { bytes, _ in bytes }
            try withExtendedLifetime(waiting) { () throws(DiskError) in try file.write(at: written, [raw]) }
            try file.writeOut(from: written, count: raw.count)
            written += Int64(raw.count)
            waiting.clear()
        }
    }

    private mutating func create() throws(RecordLogError) -> any DiskFile {
        let path = path
        return try onDisk { () throws(DiskError) in
            let file = try disk.open(path, .create)
            // Left of a cleaning that came to nothing.
            if try file.size() > 0 { try file.truncate(to: 0) }
            self.file = file
            return file
        }
    }
}
