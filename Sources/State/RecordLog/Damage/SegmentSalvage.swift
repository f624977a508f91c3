package import Environment
package import KafkaRecords
package import NIOCore

/// Builds a manifest from a log's segment files, for a partition of which no replica has one. Blocks.
package struct SegmentSalvage {
    /// Gets the header of each batch in order, and the bytes of a control batch.
    package typealias Visitor = (RecordBatchHeader, ByteBuffer?) -> Void

    private let disk: any Disk
    private let directory: String
    /// The files that have an invalid header, with the ranges of bytes that hold their other batches.
    private var damaged: [(path: String, batches: [Range<Int64>])] = []
    private var manifest = Manifest(
        applied: .none, startOffset: 0, endOffset: 0, segments: [], epochs: EpochTable(), marks: AppliedMarks(), ownerState: [])

    /// Reads the headers of all batches. Checksums are left to reads and the scrubber, which report damage as usual.
    /// - Parameter end: the offset from which the journal replays the batches; nil if it has none.
    package init(_ disk: any Disk, directory: String, below end: Int64?, visit: Visitor) throws(RecordLogError) {
        self.disk = disk
        self.directory = directory
        let names = try onDisk { () throws(DiskError) in try disk.listIfThere(directory) } ?? []
        // Beside an older generation, a newer one may be the unfinished work of a compaction.
        let files = names.compactMap(SegmentFiles.id(ofLog:)).sorted { ($0.baseOffset, $0.generation) < ($1.baseOffset, $1.generation) }
        for (number, id) in files.enumerated() where id.baseOffset >= manifest.endOffset {
            // A file may be longer than its segment.
            let next = files[number...].first { $0.baseOffset > id.baseOffset }?.baseOffset
            try scan(id, below: min(end ?? .max, next ?? .max), visit)
        }
        if let end, end > manifest.endOffset {
            manifest.hasHoles = !manifest.segments.isEmpty
            manifest.endOffset = end
        }
        manifest.startOffset = manifest.segments.first?.id.baseOffset ?? manifest.endOffset
    }

    package var offsets: Range<Int64> { manifest.startOffset..<manifest.endOffset }

    /// Whether batches had to be left out.
    package var isDamaged: Bool { !damaged.isEmpty }

    /// Durably replaces the log's manifest, and each damaged file with a new one that has its other batches.
    /// - Returns: the paths under which the damaged files are kept.
    package func install(applied: AppliedPosition, ownerState: ByteBuffer) throws(DiskError) -> [String] {
        var manifest = manifest
        manifest.applied = applied
        manifest.ownerState = Array(ownerState.readableBytesView)
        try disk.createDirectory(directory)
        var kept: [String] = []
        for (path, batches) in damaged { kept.append(try replace(path, with: batches)) }
        for segment in manifest.segments {
            try disk.open("\(directory)/\(SegmentFiles.log(segment.id))", .readWrite).sync()
            // An index may cover more of the file than the new manifest does.
            for name in SegmentFiles.indexes(segment.id) { try disk.removeIfThere("\(directory)/\(name)") }
        }
        try disk.syncDirectory(directory)
        try disk.replace("\(directory)/\(SegmentFiles.manifest)", with: manifest.encoded())
        try disk.syncPath(directory)
        return kept
    }

    /// - Returns: the path under which the old file is kept.
    private func replace(_ path: String, with batches: [Range<Int64>]) throws(DiskError) -> String {
        // The log removes a leftover with this suffix when it opens.
        let temporary = "\(directory)/salvage\(SegmentFiles.logSuffix)"
        let copy = try disk.ensureEmpty(disk.open(temporary, .create))
        try DamagedFile(disk.open(path, .read)).copy(batches, to: copy)
        try copy.sync()
        let kept = try disk.keepDamagedFile(path)
        try disk.rename(temporary, to: path)
        return kept
    }

    /// After an invalid header, the segment continues with the next batch whose checksum is valid.
    private mutating func scan(_ id: SegmentID, below end: Int64, _ visit: Visitor) throws(RecordLogError) {
        let path = "\(directory)/\(SegmentFiles.log(id))"
        let file = try onDisk { [disk] () throws(DiskError) in try disk.open(path, .read) }
        let size = try onDisk { () throws(DiskError) in try file.size() }
        var entry = Manifest.SegmentEntry(id)
        var batches: [Range<Int64>] = []
        var isDamaged = false
        var next: Int64? = 0
        while let start = next {
            let sizeBefore = entry.size
            let scanner = BatchScanner(file, from: start, offset: entry.endOffset, limit: size, endOffset: end)
            let isComplete = try append(from: scanner, in: file, to: &entry, visit)
            let stop = start + entry.size - sizeBefore
            batches.append(start..<stop)
            guard !isComplete, entry.endOffset < end else { break }
            isDamaged = true
            // The remains of a deposed leader's batches have an earlier epoch than the batches that were written over them.
            let epoch = manifest.epochs.entries.last?.epoch ?? -1
            next = try DamagedFile(file).findBatch(in: stop + 1..<max(stop + 1, size), offsets: entry.endOffset..<end, epochMin: epoch)
        }
        if isDamaged { damaged.append((path, batches)) }
        guard entry.size > 0 else { return }
        manifest.segments.append(entry)
        manifest.endOffset = entry.endOffset
    }

    /// - Returns: false if it has stopped at an invalid header.
    private mutating func append(from scanner: BatchScanner, in file: any DiskFile, to entry: inout Manifest.SegmentEntry, _ visit: Visitor)
        throws(RecordLogError) -> Bool
    {
        var scanner = scanner
        do throws(RecordLogError) {
            while let frame = try scanner.next() {
                let header = frame.header
                // No checksum covers the base offset. If the next batch lies in the gap before this one, this one's is damaged.
                if header.baseOffset > frame.leastOffset, let following = try scanner.nextBaseOffset(), following > frame.leastOffset,
                    following < header.nextOffset
                {
                    return false
                }
                visit(
                    header, header.isControl ? try SegmentRegion(file: file, position: frame.position, count: frame.size).readBytes() : nil)
                let expected = entry.size > 0 || manifest.segments.isEmpty ? entry.endOffset : manifest.endOffset
                if header.baseOffset > expected || entry.id.generation > 0 { manifest.hasHoles = true }
                manifest.epochs.begin(header.partitionLeaderEpoch, at: header.baseOffset)
                entry.append(header)
            }
            return true
        } catch {
            guard error.damagedFile != nil else { throw error }
            return false
        }
    }
}
