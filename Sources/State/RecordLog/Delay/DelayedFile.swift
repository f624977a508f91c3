import Environment
import NIOCore

/// The end of a segment that its file lacked at one moment. Later appends and writes do not change it.
struct DelayedBytes: Sendable {
    /// Where they belong in the file.
    let position: Int64
    /// Each holds whole batches.
    let pieces: [ByteBuffer]

    var end: Int64 { pieces.reduce(position) { $0 + Int64($1.readableBytes) } }

    /// The bytes within a range of the file, without copying them.
    func slices(in range: Range<Int64>) -> [ByteBuffer] {
        var start = position
        return pieces.compactMap { piece in
            let whole = start..<start + Int64(piece.readableBytes)
            start = whole.upperBound
            let part = range.clamped(to: whole)
            return part.isEmpty ? nil : piece.getSlice(at: piece.readerIndex + Int(part.lowerBound - whole.lowerBound), length: part.count)
        }
    }
}

/// A segment's file as it will be once its delayed bytes are written. Readers get this, so they need no write and no disk space.
final class DelayedFile: DiskFile {
    let stored: any DiskFile
    let delayed: DelayedBytes

    init(_ stored: any DiskFile, _ delayed: DelayedBytes) {
        self.stored = stored
        self.delayed = delayed
    }

    var path: String { stored.path }
    var descriptor: Int32? { nil }

    /// A file that has lost written bytes stays short.
    func size() throws(DiskError) -> Int64 {
        let size = try stored.size()
        return size < delayed.position ? size : delayed.end
    }

    func read(at offset: Int64, into target: UnsafeMutableRawBufferPointer) throws(DiskError) -> Int {
        let wanted = storedCount(from: offset, count: target.count)
        var done = wanted > 0 ? try stored.read(at: offset, into: UnsafeMutableRawBufferPointer(rebasing: target[..<wanted])) : 0
        guard done == wanted, done < target.count else { return done }
        for slice in delayed.slices(in: offset..<offset + Int64(target.count)) {
            slice.withUnsafeReadableBytes { UnsafeMutableRawBufferPointer(rebasing: target[done...]).copyMemory(from: $0) }
            done += slice.readableBytes
        }
        return done
    }

    func isInMemory(from offset: Int64, count: Int) -> Bool {
        stored.isInMemory(from: offset, count: storedCount(from: offset, count: count))
    }

    func dropFromMemory(from offset: Int64, count: Int) { stored.dropFromMemory(from: offset, count: count) }

    /// How many bytes of a range come from the file.
    func storedCount(from offset: Int64, count: Int) -> Int { max(0, min(count, Int(delayed.position - offset))) }

    func write(at offset: Int64, _ pieces: [UnsafeRawBufferPointer]) { violated("a reader must not write") }
    func truncate(to size: Int64) { violated("a reader must not truncate") }
    func sync() { violated("delayed bytes must be written before a sync") }
    func writeOut(from offset: Int64, count: Int) { violated("delayed bytes must be written before a sync") }
}
