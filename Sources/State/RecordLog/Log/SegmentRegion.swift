package import Environment
package import NIOCore

/// Whole record batches in a segment file. Keeps the file readable, even if its segment is deleted meanwhile. Any thread may read it.
package struct SegmentRegion: Sendable {
    package let file: any DiskFile
    /// Bytes from the beginning of the file.
    package let position: Int64
    /// The size in bytes.
    package let count: Int

    package init(file: any DiskFile, position: Int64, count: Int) {
        self.file = file
        self.position = position
        self.count = count
    }

    /// The part that the file itself has, which may be empty, and the batches after it that were still in memory (``DelayedWrites``).
    package var parts: (stored: SegmentRegion, delayed: [ByteBuffer]) {
        // Only a delayed file lacks a descriptor on a real disk, and this test costs less than the cast.
        guard file.descriptor == nil, let file = file as? DelayedFile else { return (self, []) }
        let stored = SegmentRegion(file: file.stored, position: position, count: file.storedCount(from: position, count: count))
        return (stored, file.delayed.slices(in: position..<position + Int64(count)))
    }

    /// Reads the region into memory. May block.
    ///
    /// - Throws: ``RecordLogError/corrupt(file:position:offset:reason:)`` if the file has become shorter than it was.
    package func readBytes(allocator: ByteBufferAllocator = ByteBufferAllocator()) throws(RecordLogError) -> ByteBuffer {
        var buffer = allocator.buffer(capacity: count)
        try append(to: &buffer)
        return buffer
    }

    /// Reads the region and appends it to `buffer`. May block.
    ///
    /// - Throws: as ``readBytes(allocator:)``. The buffer is then unchanged.
    package func append(to buffer: inout ByteBuffer) throws(RecordLogError) {
        var failure: DiskError?
        var done = 0
        buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { space in
            do throws(DiskError) {
                done = try file.read(at: position, into: UnsafeMutableRawBufferPointer(rebasing: space[..<count]))
            } catch {
                failure = error
            }
            return failure == nil && done == count ? count : 0
        }
        if let failure { throw .disk(failure) }
        guard done == count else {
            throw .corrupt(file: file.path, position: position + Int64(done), offset: -1, reason: "the file ends inside a stored batch")
        }
    }
}
