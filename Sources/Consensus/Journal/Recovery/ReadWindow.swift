import Environment

/// Reads a file in large chunks into one buffer. A block that the device cannot read appears as zeros. Not thread-safe.
final class ReadWindow {
    private static let stepBytes = 4 << 20
    private static let blockBytes: Int64 = 4096

    private let file: any DiskFile
    let size: Int64
    private var buffer = UnsafeMutableRawBufferPointer(start: nil, count: 0)
    private var start: Int64 = 0
    private var filled = 0
    /// The positions of the blocks that could not be read so far.
    private var unreadable: Set<Int64> = []

    init(_ file: any DiskFile) throws(DiskError) {
        self.file = file
        size = try file.size()
    }

    deinit { buffer.deallocate() }

    /// `count` bytes from `position`, valid until the next call. Nil if the file is too short.
    func bytes(at position: Int64, count: Int) throws(DiskError) -> UnsafeRawBufferPointer? {
        guard position >= 0, count >= 0, position <= size, Int64(count) <= size - position else { return nil }
        if position < start || position - start > Int64(filled) || Int64(filled) - (position - start) < Int64(count) {
            try fill(from: position, atLeast: count)
            // The file has shrunk since it was opened.
            guard filled >= count else { return nil }
        }
        let offset = Int(position - start)
        return UnsafeRawBufferPointer(rebasing: buffer[offset..<offset + count])
    }

    private func fill(from position: Int64, atLeast count: Int) throws(DiskError) {
        let wanted = max(count, Int(min(Int64(Self.stepBytes), size - position)))
        if buffer.count < wanted {
            buffer.deallocate()
            buffer = .allocate(byteCount: wanted, alignment: 64)
        }
        start = position
        filled = 0
        let target = UnsafeMutableRawBufferPointer(rebasing: buffer[..<wanted])
        do throws(DiskError) {
            filled = try file.read(at: position, into: target)
        } catch {
            guard error.isReadFailure else { throw error }
            filled = try readBlocks(at: position, into: target)
        }
    }

    private func readBlocks(at position: Int64, into target: UnsafeMutableRawBufferPointer) throws(DiskError) -> Int {
        var done = 0
        while done < target.count {
            let next = position + Int64(done)
            let block = next - next % Self.blockBytes
            let count = min(target.count - done, Int(block + Self.blockBytes - next))
            let piece = UnsafeMutableRawBufferPointer(rebasing: target[done..<done + count])
            do throws(DiskError) {
                let found = try file.read(at: next, into: piece)
                if found < count { return done + found }
            } catch {
                guard error.isReadFailure else { throw error }
                piece.initializeMemory(as: UInt8.self, repeating: 0)
                unreadable.insert(block)
            }
            done += count
        }
        return done
    }

    /// The position of the first block that could not be read so far.
    var firstUnreadable: Int64? { unreadable.min() }

    /// Whether some of these bytes could not be read. Call it after ``bytes(at:count:)``.
    func isUnreadable(at position: Int64, count: Int) -> Bool {
        unreadable.contains { $0 < position + Int64(count) && position < $0 + Self.blockBytes }
    }
}
