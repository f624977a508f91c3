import Environment
import KafkaRecords
import NIOCore

/// Writes the next generation of one or more segments. No file is created while the output is identical to its only source segment.
struct CleanedSegment {
    private let disk: any Disk
    private let directory: String
    private let id: SegmentID
    /// Describes the batches appended so far. Only `id` is final from the start.
    private(set) var entry: Manifest.SegmentEntry
    private(set) var index: SegmentIndex
    private(set) var file: (any DiskFile)?
    /// The source segment while the output is still identical to it, and the size of the identical prefix, which is not written yet.
    private var source: (file: any DiskFile, size: Int64)?
    private var waiting = ByteBuffer()
    private var written: Int64 = 0

    /// Bytes written back to the disk at a time. Larger writes would delay the journal's syncs.
    private static let writeBytes = 1 << 18

    /// - Parameter source: the file of the only source segment, or nil to write the output from the start.
    init(_ disk: any Disk, directory: String, id: SegmentID, indexInterval: Int, source: (any DiskFile)?) {
        self.disk = disk
        self.directory = directory
        self.id = id
        self.source = source.map { ($0, 0) }
        index = SegmentIndex(interval: indexInterval)
        entry = Manifest.SegmentEntry(id)
    }

    /// Whether the output is identical to its source so far.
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

    /// Marks the output as different from its source, and copies the identical prefix.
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

    /// Writes the remaining bytes and syncs the file, but not its directory entry.
    mutating func finish() throws(RecordLogError) {
        try write()
        if let file { try onDisk { () throws(DiskError) in try file.sync() } }
    }

    /// Removes the file, if it was created.
    func discard() throws(DiskError) { if file != nil { try disk.removeIfThere(path) } }

    private var path: String { "\(directory)/\(SegmentFiles.log(id))" }

    private func header(of batch: ByteBuffer) throws(RecordLogError) -> RecordBatchHeader {
        do throws(RecordsError) { return try RecordBatchHeader(parsing: batch) } catch {
            violated("a batch that compaction read or built must be valid: \(error)")
        }
    }

    private mutating func note(_ header: RecordBatchHeader) {
        index.note(relativeOffset: header.baseOffset - id.baseOffset, size: header.sizeInBytes, maxTimestamp: header.maxTimestamp)
        entry.append(header)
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
            // An aborted compaction may have left a file with this name.
            let file = try disk.ensureEmpty(disk.open(path, .create))
            self.file = file
            return file
        }
    }
}
