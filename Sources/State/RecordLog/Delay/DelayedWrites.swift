import Environment
import NIOCore

/// The newest batches of a log that wait in the tail cache for a larger write. They are the end of the last segment, whose file has
/// disk space for them, and are durable in the journal. Created for each call.
package struct DelayedWrites {
    /// The most disk space that a log allocates past its last append.
    package static let spareBytesMax = 256 << 10

    private let log: PartitionLog

    package init(_ log: PartitionLog) { self.log = log }

    package var byteCount: Int { log.tail.delayedByteCount }

    /// Lets later appends wait, up to this many bytes. It must not exceed the tail cache's limit.
    package func limit(to bytes: Int) { log.writeSteps.delayedBytesMax = min(Int64(bytes), WriteSteps.bytesMax) }

    /// Allocates the disk space for an append, so that its write cannot fail for lack of space.
    ///
    /// It allocates ahead, because ext4 makes each allocation a separate extent. An idle log leaves no more unused than its segment's size.
    /// - Returns: false if the append must be written at once.
    func allocate(_ append: Range<Int64>, in segment: Segment) -> Bool {
        if append.upperBound <= segment.allocatedSize { return true }
        let end = append.upperBound + min(append.upperBound, Int64(Self.spareBytesMax))
        guard segment.file?.allocate(max(append.lowerBound, segment.allocatedSize)..<end) == true else { return false }
        segment.allocatedSize = end
        return true
    }

    /// Whether an allocated append may wait. A buffer can be larger than its batches, so the cache may be full before a step is.
    func admits(_ append: Range<Int64>) -> Bool {
        log.writeSteps.delays(append, after: byteCount) && log.tail.byteCount <= log.configuration.limits.tailBytesMax
    }

    /// Writes the waiting batches to the page cache.
    /// - Parameter startsWriteback: false if the caller starts it, together with that of the following bytes.
    /// - Throws: ``RecordLogError/disk(_:)``. They then stay in memory and remain readable, and the next append or checkpoint tries again.
    package func write(startsWriteback: Bool = true) throws(RecordLogError) {
        guard byteCount > 0, let segment = log.segments.last, let delayed = bytes(of: segment) else { return }
        if let file = try open(segment) {
            try onDisk { () throws(DiskError) in try file.write(delayed.pieces, at: delayed.position) }
            if startsWriteback { file.startWriteOut(from: delayed.position, count: byteCount) }
        }
        log.tail.endDelay()
        if segment.outvoted != nil { log.tail.removeBelow(segment.endOffset) }
        log.tail.trim(to: log.configuration.limits.tailBytesMax)
    }

    /// - Returns: nil if the segment's file has all of its bytes.
    func bytes(of segment: Segment) -> DelayedBytes? {
        guard byteCount > 0, segment === log.segments.last else { return nil }
        return DelayedBytes(position: segment.size - Int64(byteCount), pieces: log.tail.delayedPieces)
    }

    /// - Returns: nil if the file has disappeared. The segment is then damaged, and no checkpoint releases its batches from the journal
    ///   before it has read them from a file.
    private func open(_ segment: Segment) throws(RecordLogError) -> (any DiskFile)? {
        do throws(RecordLogError) {
            return try log.file(of: segment)
        } catch {
            guard log.noteDamage(error) else { throw error }
            segment.distrustUnsyncedBytes()
            return nil
        }
    }
}

extension DiskFile {
    /// Writes the buffers one after another.
    func write(_ buffers: [ByteBuffer], at position: Int64) throws(DiskError) {
        // The pointers stay valid: `buffers` retains the storage, and nothing modifies it.
        let raw = buffers.map { $0.withUnsafeReadableBytesWithStorageManagement { bytes, _ in bytes } }
        try withExtendedLifetime(buffers) { () throws(DiskError) in try write(at: position, raw) }
    }
}
