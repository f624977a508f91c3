package import Environment
package import KafkaRecords
package import NIOCore

/// Builds a manifest from a log's segment files, for a partition that has no other replica. Blocks.
package struct SegmentSalvage {
    /// Gets the header of each batch in order, and the bytes of a control batch.
    package typealias Visitor = (RecordBatchHeader, ByteBuffer?) -> Void

    private let disk: any Disk
    private let directory: String
    /// The files whose later records are lost, because a header is invalid. ``install(applied:ownerState:)`` gives each a second name.
    package private(set) var damaged: [String] = []
    package static let damagedSuffix = ".damaged"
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

    /// Durably replaces the log's manifest.
    package func install(applied: AppliedPosition, ownerState: ByteBuffer) throws(DiskError) {
        var manifest = manifest
        manifest.applied = applied
        manifest.ownerState = Array(ownerState.readableBytesView)
        try disk.createDirectory(directory)
        for path in damaged where try !disk.exists(path + Self.damagedSuffix) { try disk.link(path, as: path + Self.damagedSuffix) }
        for segment in manifest.segments {
            try disk.open("\(directory)/\(SegmentFiles.log(segment.id))", .readWrite).sync()
            // An index may cover more of the file than the new manifest does.
            for name in SegmentFiles.indexes(segment.id) { try disk.removeIfThere("\(directory)/\(name)") }
        }
        try disk.replace("\(directory)/\(SegmentFiles.manifest)", with: manifest.encoded())
        try disk.syncPath(directory)
    }

    /// The segment ends before its first invalid header.
    private mutating func scan(_ id: SegmentID, below end: Int64, _ visit: Visitor) throws(RecordLogError) {
        let path = "\(directory)/\(SegmentFiles.log(id))"
        let file = try onDisk { [disk] () throws(DiskError) in try disk.open(path, .read) }
        let size = try onDisk { () throws(DiskError) in try file.size() }
        var scanner = BatchScanner(file, from: 0, offset: id.baseOffset, limit: size, endOffset: end)
        var entry = Manifest.SegmentEntry(id)
        do throws(RecordLogError) {
            while let frame = try scanner.next() {
                let header = frame.header
                visit(
                    header, header.isControl ? try SegmentRegion(file: file, position: frame.position, count: frame.size).readBytes() : nil)
                let expected = entry.size > 0 || manifest.segments.isEmpty ? entry.endOffset : manifest.endOffset
                if header.baseOffset > expected || id.generation > 0 { manifest.hasHoles = true }
                manifest.epochs.begin(header.partitionLeaderEpoch, at: header.baseOffset)
                entry.append(header)
            }
        } catch {
            guard case .corrupt = error else { throw error }
            if entry.endOffset < end { damaged.append(path) }
        }
        guard entry.size > 0 else { return }
        manifest.segments.append(entry)
        manifest.endOffset = entry.endOffset
    }
}
