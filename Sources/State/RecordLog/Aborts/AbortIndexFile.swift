import Environment

/// The file next to a segment that holds its ``AbortIndex``. Created on the log's core, and used on a worker thread.
package struct AbortIndexFile: Sendable {
    /// The segment's offsets.
    package let offsets: Range<Int64>
    let segment: SegmentID
    private let disk: any Disk
    private let directory: String

    init(_ segment: Segment, of log: PartitionLog) {
        offsets = segment.baseOffset..<segment.endOffset
        self.segment = segment.id
        disk = log.disk
        directory = log.directory
    }

    package var path: String { "\(directory)/\(SegmentFiles.abortIndex(segment))" }

    /// Whether `index` lists every aborted transaction that has records in the segment and its marker below `limit`.
    package func isServed(by index: AbortIndex, markersBelow limit: Int64) -> Bool { index.covers(offsets, markersBelow: limit) }

    /// Blocks.
    /// - Returns: nil if the file is missing, damaged, outdated or may not be read.
    package func load(markersBelow limit: Int64) throws(RecordLogError) -> AbortIndex? {
        do throws(DiskError) {
            let index = try disk.contents(path, max: AbortIndex.fileBytesMax).flatMap { AbortIndex(decoding: $0, for: path) }
            return index.flatMap { isServed(by: $0, markersBelow: limit) ? $0 : nil }
        } catch {
            if error.kind == .notFound || error.isReadFailure || error.isDenied { return nil }
            throw .disk(error)
        }
    }

    /// Blocks. Run it on the worker thread that deletes segments, so that a deleted segment leaves no index. The file is not synced: after
    /// a crash it is rebuilt if its checksum does not match.
    package func save(_ index: AbortIndex) throws(RecordLogError) {
        try onDisk { () throws(DiskError) in
            guard try disk.exists("\(directory)/\(SegmentFiles.log(segment))") else { return }
            try disk.writeWhole(index.encoded(for: path), to: path, syncs: false)
        }
    }
}

extension PartitionLog {
    /// The index of the segment that a read from `offset` uses.
    package func abortIndexFile(at offset: Int64) -> AbortIndexFile? { segment(holding: offset).map { AbortIndexFile($0, of: self) } }

    /// The indexes of the segments that start within `offsets`.
    package func abortIndexFiles(startingIn offsets: Range<Int64>) -> [AbortIndexFile] {
        segments.filter { offsets.contains($0.baseOffset) }.map { AbortIndexFile($0, of: self) }
    }
}
