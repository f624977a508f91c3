package import Environment
import KafkaRecords
import NIOCore

/// A local copy of an archived segment, which serves fetches. Any thread may search it.
///
/// Its file is unlinked: the space is freed when the last reference is released, and a crash leaves nothing behind.
package struct ColdSegment: Sendable {
    package let segment: ArchivedSegment
    private let reader: SegmentReader
    /// The object's ``AbortIndex``, which follows the batches in the file. Nil if the object has no aborted transactions.
    private let abortIndexRegion: SegmentRegion?

    /// Writes a downloaded object to the disk. Blocks.
    /// - Parameter freeBytesMin: bytes that must stay free, so that cached copies do not take the space that new records need.
    package init(_ object: ArchiveObject, on disk: any Disk, as path: String, freeBytesMin: Int64) throws(RecordLogError) {
        segment = object.segment
        let abortIndex = try Self.encodedAbortIndex(of: object, for: path)
        let file = try onDisk { () throws(DiskError) in
            guard try disk.freeBytes() - object.segment.size >= freeBytesMin else {
                throw DiskError(.noSpace, operation: "copy archived records to", path: path)
            }
            let file = try disk.open(path, .create)
            try disk.remove(path)
            let batches = object.batches
            let raw = batches.withUnsafeReadableBytesWithStorageManagement { bytes, _ in bytes }
            try withExtendedLifetime(batches) { () throws(DiskError) in try file.write(at: 0, [raw]) }
            try abortIndex?.withUnsafeBufferPointer { bytes throws(DiskError) in
                try file.write(at: object.segment.size, [UnsafeRawBufferPointer(bytes)])
            }
            return file
        }
        reader = SegmentReader(object, in: file, of: disk)
        abortIndexRegion = abortIndex.map { SegmentRegion(file: file, position: object.segment.size, count: $0.count) }
    }

    private static func encodedAbortIndex(of object: ArchiveObject, for path: String) throws(RecordLogError) -> [UInt8]? {
        guard object.label.hasTransactions else { return nil }
        do throws(RecordsError) {
            let spans = try AbortScanner.spans(in: RecordBatch.all(in: object.batches))
            return spans.isEmpty ? nil : abortIndex(of: object.segment, spans).encoded(for: "")
        } catch {
            throw .corrupt(file: path, position: -1, offset: object.segment.baseOffset, reason: "\(error)")
        }
    }

    private static func abortIndex(of segment: ArchivedSegment, _ spans: [AbortedSpan]) -> AbortIndex {
        AbortIndex(offsets: segment.baseOffset..<segment.endOffset, completeBelow: segment.endOffset, spans: spans)
    }

    /// The aborted transactions whose markers are in this object. Blocks.
    package func abortIndex() throws(RecordLogError) -> AbortIndex {
        guard let region = abortIndexRegion else { return Self.abortIndex(of: segment, []) }
        guard let index = AbortIndex(decoding: Array(try region.readBytes().readableBytesView), for: "") else {
            throw .corrupt(
                file: region.file.path, position: region.position, offset: segment.baseOffset,
                reason: "the index of aborted transactions is damaged")
        }
        return index
    }

    /// Creates a search by offset or by timestamp.
    /// - Parameter startOffset: the first offset that can be read.
    package func search(startOffset: Int64, batchBytesMax: Int) -> LogSearch {
        LogSearch(reader, startOffset: startOffset, batchBytesMax: batchBytesMax)
    }
}
