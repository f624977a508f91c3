public import Environment
import NIOCore

/// A copy of an archived segment on this node's disk, for those who read it. Any thread may search it.
///
/// Its file has no name any more: it goes with the last one who holds it, and a crash leaves nothing.
public struct ColdSegment: Sendable {
    public let segment: ArchivedSegment
    private let reader: SegmentReader

    /// Writes down what the archive gave. Blocks.
    /// - Parameter freeBytesMin: so much stays free on the disk: cold records are not what it is for.
    public init(_ object: ArchiveObject, on disk: any Disk, as path: String, freeBytesMin: Int64) throws(RecordLogError) {
        segment = object.segment
        let file = try onDisk { () throws(DiskError) in
            guard try disk.freeBytes() - object.segment.size >= freeBytesMin else {
                throw DiskError(.noSpace, operation: "copy archived records to", path: path)
            }
            let file = try disk.open(path, .create)
            try disk.remove(path)
            let batches = object.batches
            let raw = batches.withUnsafeReadableBytesWithStorageManagement { bytes, _ in bytes }
            try withExtendedLifetime(batches) { () throws(DiskError) in try file.write(at: 0, [raw]) }
            return file
        }
        reader = SegmentReader(object, in: file, of: disk)
    }

    /// For reads, and for records that are known by their time.
    /// - Parameter startOffset: the first offset that can be read.
    public func search(startOffset: Int64, batchBytesMax: Int) -> LogSearch {
        LogSearch(reader, startOffset: startOffset, batchBytesMax: batchBytesMax)
    }
}
