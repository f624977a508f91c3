package import Environment
import NIOCore
package import RecordLog

/// A local file with an archived object's batches, or some of them. It keeps no file open, so a cache can hold thousands.
package struct ColdCopy: Sendable {
    package let path: String
    package let segment: ArchivedSegment
    package let start: ArchivePart.Boundary
    package let end: ArchivePart.Boundary
    let index: SegmentIndex
    /// The size of the object's ``AbortIndex``, which follows the batches in the file. It is 0 if the object has no aborted transactions,
    /// and nil if they are unknown.
    fileprivate let abortIndexBytes: Int?

    package var offsets: Range<Int64> { start.offset..<end.offset }
    /// The size of the batches in bytes.
    package var size: Int64 { Int64(end.position - start.position) }
    /// Whether this is a copy of the whole object, with its aborted transactions.
    package var isWhole: Bool { abortIndexBytes != nil }

    /// Writes downloaded batches to the disk. Blocks.
    /// - Parameter freeBytesMin: bytes that must stay free, so that cached copies do not take the space that new records need.
    package init(_ part: ArchivePart, on disk: any Disk, as path: String, freeBytesMin: Int64) throws(RecordLogError) {
        let abortIndex = part.aborted.map { $0.isEmpty ? [] : Self.abortIndex(of: part.segment, $0).encoded(for: "") }
        self.path = path
        segment = part.segment
        start = part.start
        end = part.end
        index = part.index
        abortIndexBytes = abortIndex?.count
        try onDisk { () throws(DiskError) in
            guard try disk.freeBytes() - Int64(part.batches.readableBytes) >= freeBytesMin else {
                throw DiskError(.noSpace, operation: "copy archived records to", path: path)
            }
            let file = try disk.open(path, .create)
            do throws(DiskError) { try Self.write(part.batches, abortIndex ?? [], to: file) } catch {
                try disk.remove(path)
                throw error
            }
        }
    }

    private static func write(_ batches: ByteBuffer, _ abortIndex: [UInt8], to file: any DiskFile) throws(DiskError) {
        let raw = batches.withUnsafeReadableBytesWithStorageManagement { bytes, _ in bytes }
        try withExtendedLifetime(batches) { () throws(DiskError) in try file.write(at: 0, [raw]) }
        guard !abortIndex.isEmpty else { return }
        try abortIndex.withUnsafeBufferPointer { bytes throws(DiskError) in
            try file.write(at: Int64(batches.readableBytes), [UnsafeRawBufferPointer(bytes)])
        }
    }

    fileprivate static func abortIndex(of segment: ArchivedSegment, _ spans: [AbortedSpan]) -> AbortIndex {
        AbortIndex(offsets: segment.baseOffset..<segment.endOffset, completeBelow: segment.endOffset, spans: spans)
    }
}

/// An open ``ColdCopy``, which serves fetches. Any thread may search it, even after its file has been removed.
package struct ColdSegment: Sendable {
    private let copy: ColdCopy
    private let file: any DiskFile
    private let disk: any Disk

    package init(_ copy: ColdCopy, in file: any DiskFile, of disk: any Disk) {
        self.copy = copy
        self.file = file
        self.disk = disk
    }

    /// The aborted transactions whose markers are in this object. The copy must be whole. Blocks.
    package func abortIndex() throws(RecordLogError) -> AbortIndex {
        guard let count = copy.abortIndexBytes else { violated("only the copy of a whole object is asked for aborted transactions") }
        guard count > 0 else { return ColdCopy.abortIndex(of: copy.segment, []) }
        let region = SegmentRegion(file: file, position: copy.size, count: count)
        guard let index = AbortIndex(decoding: Array(try region.readBytes().readableBytesView), for: "") else {
            throw .corrupt(
                file: file.path, position: region.position, offset: copy.segment.baseOffset,
                reason: "the index of aborted transactions is damaged")
        }
        return index
    }

    /// Creates a search by offset or by timestamp.
    /// - Parameter startOffset: the first offset that can be read.
    package func search(startOffset: Int64, batchBytesMax: Int) -> LogSearch {
        LogSearch(
            file, of: disk, offsets: copy.offsets, size: copy.size, index: copy.index, startOffset: startOffset,
            batchBytesMax: batchBytesMax)
    }
}
