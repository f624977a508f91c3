import Environment
import Glibc
import Synchronization

/// A log file whose writes bypass the page cache (`O_DIRECT`). That halves the work of a small write that is synced at once.
///
/// The disk takes only whole blocks. A write therefore repeats the earlier bytes of its first block, as the page cache would, and fills its
/// last block with zeros. It is durable only after ``sync()``, like any other write.
final class DirectFile: DiskFile {
    /// The bytes between the last block boundary and `end`, where the last write ended.
    private struct PartialBlock {
        var end: Int64 = 0
        var bytes: [UInt8] = []
    }

    static let blockBytes = 4096

    private let buffered: any DiskFile
    /// The same file, opened with `O_DIRECT`.
    private let direct: any DiskFile
    private let bytesMax: Int
    private let partial = Mutex(PartialBlock())

    /// - Parameter bytesMax: a larger write goes through the page cache, because a direct one needs an aligned copy of its bytes.
    init(_ buffered: any DiskFile, direct: any DiskFile, bytesMax: Int) {
        self.buffered = buffered
        self.direct = direct
        self.bytesMax = bytesMax
    }

    func write(at offset: Int64, _ pieces: [UnsafeRawBufferPointer]) throws(DiskError) {
        let known = partial.withLock { partial in
            defer { partial = PartialBlock() }
            return partial.end == offset ? partial.bytes : []
        }
        let count = pieces.reduce(0) { $0 + $1.count }
        guard count > 0, count <= bytesMax else { return try buffered.write(at: offset, pieces) }
        do throws(DiskError) {
            try writeBlocks(at: offset, pieces, count: count, after: known)
        } catch {
            // The device may have larger blocks, or the disk may have space for the bytes but not for the zeros after them.
            guard error.kind == .io(EINVAL) || error.kind == .noSpace else { throw error }
            try buffered.write(at: offset, pieces)
        }
    }

    /// - Parameter known: the earlier bytes of the first block; empty if they must be read.
    private func writeBlocks(at offset: Int64, _ pieces: [UnsafeRawBufferPointer], count: Int, after known: [UInt8]) throws(DiskError) {
        let block = Self.blockBytes
        let head = Int(offset) % block
        let (start, end) = (offset - Int64(head), head + count)
        let blocks = UnsafeMutableRawBufferPointer.allocate(byteCount: (end + block - 1) / block * block, alignment: block)
        defer { blocks.deallocate() }
        if known.count == head {
            blocks.copyBytes(from: known)
        } else {
            let read = try buffered.read(at: start, into: UnsafeMutableRawBufferPointer(rebasing: blocks[..<head]))
            UnsafeMutableRawBufferPointer(rebasing: blocks[read..<head]).initializeMemory(as: UInt8.self, repeating: 0)
        }
        var position = head
        for piece in pieces {
            UnsafeMutableRawBufferPointer(rebasing: blocks[position...]).copyMemory(from: piece)
            position += piece.count
        }
        UnsafeMutableRawBufferPointer(rebasing: blocks[end...]).initializeMemory(as: UInt8.self, repeating: 0)
        try direct.write(at: start, [UnsafeRawBufferPointer(blocks)])
        let last = PartialBlock(
            end: offset + Int64(count), bytes: Array(UnsafeRawBufferPointer(rebasing: blocks[end / block * block..<end])))
        partial.withLock { $0 = last }
    }

    func truncate(to size: Int64) throws(DiskError) {
        partial.withLock { $0 = PartialBlock() }
        try buffered.truncate(to: size)
    }

    var path: String { buffered.path }
    var descriptor: Int32? { buffered.descriptor }
    func size() throws(DiskError) -> Int64 { try buffered.size() }
    func read(at offset: Int64, into: UnsafeMutableRawBufferPointer) throws(DiskError) -> Int { try buffered.read(at: offset, into: into) }
    /// A sync covers the file, whichever descriptor wrote to it.
    func sync() throws(DiskError) { try buffered.sync() }
    func writeOut(from offset: Int64, count: Int) throws(DiskError) { try buffered.writeOut(from: offset, count: count) }
    func isInMemory(from offset: Int64, count: Int) -> Bool { buffered.isInMemory(from: offset, count: count) }
}
