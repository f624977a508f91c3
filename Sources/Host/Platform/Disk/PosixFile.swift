import CLinuxFiles
package import Environment
import Glibc

/// An open file of a ``PosixDisk`` or an ``EphemeralDisk``. Positions are given with each call, so threads may share it.
package final class PosixFile: DiskFile {
    package let path: String
    private let file: PosixDescriptor
    /// Keeps the data directory locked while this file can still be written.
    private let lock: PosixDescriptor
    /// False for a file that ends with the process, and so needs no sync.
    private let isDurable: Bool
    private let canAllocate: Bool
    private let counters: TrafficCounters
    private let pacer: DiskPacer?

    /// The maximum number of buffers in one system call (Linux: UIO_MAXIOV).
    private static let piecesPerCallMax = 1024
    /// Linux caches a large write in large folios. Each later write or sync of a part of a folio visits all of its blocks.
    private static let folioBytesMax = 16 << 10
    /// The step in which a long sync reports its progress.
    private static let progressBytes = 1 << 20
    private static let adviceBytesMax = 256 << 10
    private static let startWriting: UInt32 = 2  // SYNC_FILE_RANGE_WRITE

    init(
        _ file: PosixDescriptor, path: String, lock: PosixDescriptor, counters: TrafficCounters, pacer: DiskPacer? = nil,
        isDurable: Bool = true, canAllocate: Bool = false
    ) {
        self.file = file
        self.path = path
        self.lock = lock
        self.counters = counters
        self.pacer = pacer
        self.isDurable = isDurable
        self.canAllocate = canAllocate
    }

    package var descriptor: Int32? { file.number }

    package func size() throws(DiskError) -> Int64 {
        var figures = stat()
        if fstat(file.number, &figures) != 0 { throw .last("measure", path) }
        return Int64(figures.st_size)
    }

    package func read(at offset: Int64, into: UnsafeMutableRawBufferPointer) throws(DiskError) -> Int {
        if let pacer, pacer.pacesReads { try prefetch(offset..<offset + Int64(into.count), pacer: pacer) }
        var done = 0
        while done < into.count {
            let count = pread(file.number, into.baseAddress.map { $0 + done }, into.count - done, off_t(offset) + off_t(done))
            if count > 0 {
                done += count
            } else if count == 0 {
                break
            } else if errno != EINTR {
                throw .last("read", path)
            }
        }
        return done
    }

    /// Brings a range into the page cache piece by piece. The kernel's own readahead would queue megabytes ahead of the journal's syncs.
    private func prefetch(_ range: Range<Int64>, pacer: DiskPacer) throws(DiskError) {
        let size = try size()
        let end = min(range.upperBound, size)
        var position = range.lowerBound
        while let start = firstUncached(from: position, count: Int(end - position)) {
            pacer.read { bytes in
                position = min(size, start + Int64(bytes))
                // The kernel shortens advice that exceeds the device's largest request.
                for part in stride(from: start, to: position, by: Self.adviceBytesMax) {
                    _ = posix_fadvise(file.number, off_t(part), min(Self.adviceBytesMax, Int(position - part)), POSIX_FADV_WILLNEED)
                }
                // This waits for the piece. The caller's own read repeats and reports any failure.
                var last: UInt8 = 0
                _ = pread(file.number, &last, 1, off_t(position - 1))
            }
        }
    }

    package func write(at offset: Int64, _ pieces: [UnsafeRawBufferPointer]) throws(DiskError) {
        let failure = pieces.count == 1 ? writeOne(at: offset, pieces[0]) : writeGathered(at: offset, pieces)
        if failure != 0 { throw DiskError(errno: failure, operation: "write", path: path) }
        let count = pieces.reduce(0) { $0 + $1.count }
        counters.noteWritten(count)
        pacer?.noteWritten(count)
    }

    package func writeForOverwriting(at offset: Int64, _ pieces: [UnsafeRawBufferPointer]) throws(DiskError) {
        var position = offset
        for piece in pieces {
            for start in stride(from: 0, to: piece.count, by: Self.folioBytesMax) {
                let part = UnsafeRawBufferPointer(rebasing: piece[start...].prefix(Self.folioBytesMax))
                try write(at: position, [part])
                position += Int64(part.count)
            }
        }
    }

    package func allocate(_ range: Range<Int64>) -> Bool {
        canAllocate && fallocate(file.number, martlet_keep_size, range.lowerBound, Int64(range.count)) == 0
    }

    package func truncate(to size: Int64) throws(DiskError) {
        while ftruncate(file.number, off_t(size)) != 0 {
            if errno != EINTR { throw .last("truncate", path) }
        }
    }

    package func sync() throws(DiskError) {
        let start = MachineClock().now
        pacer?.beginSync()
        defer { pacer?.noteSync(begunAt: start) }
        while isDurable, fdatasync(file.number) != 0 {
            // An interrupted call has lost nothing; any other failure may have dropped the dirty pages.
            if errno != EINTR { throw DiskError(.syncFailed, operation: "sync", path: path) }
        }
    }

    package func syncAppended(from offset: Int64) throws(DiskError) {
        let step = Int64(Self.progressBytes)
        var done = offset
        // The second round takes what was appended during the first.
        for _ in 0..<2 where isDurable {
            let end = try size()
            // All pieces are queued before the first wait, as in a plain sync: one at a time, they would fall behind a busy journal.
            // Queueing consumes no write-back error, so after a failure the final sync does the rest, or reports it.
            var queued = done
            while queued + step <= end, writeBack(from: queued, count: Self.progressBytes, Self.startWriting) == 0 {
                queued += step
                // This is progress too: a full queue accepts bytes as fast as the device stores others.
                counters.noteWrittenOut(Self.progressBytes)
            }
            while done < queued {
                // The kernel reports a write-back error only once, so the final sync would succeed.
                guard writeBack(from: done, count: Self.progressBytes, martlet_write_and_wait) == 0 else {
                    throw DiskError(.syncFailed, operation: "write out", path: path)
                }
                done += step
                counters.noteWrittenOut(Self.progressBytes)
            }
        }
        let rest = try max(0, size() - done)
        try sync()
        counters.noteWrittenOut(Int(rest))
    }

    package func writeOut(from offset: Int64, count: Int) throws(DiskError) {
        guard isDurable else { return }
        if let pacer, pacer.pacesWrites {
            for start in stride(from: 0, to: count, by: DiskPace.stepBytes) {
                let bytes = min(DiskPace.stepBytes, count - start)
                pacer.wait(for: .write(bytes: bytes))
                startWriteOut(from: offset + Int64(start), count: bytes)
            }
        }
        switch writeBack(from: offset, count: count, martlet_write_and_wait) {
        case 0: return
        // Not every file system and sandbox has this call.
        case ENOSYS, EPERM, EINVAL, ESPIPE, EOPNOTSUPP: try sync()
        // The kernel reports a write-back error only once: the next sync may succeed although these bytes are lost. XFS passes on the
        // device's own error, such as ENODATA or ETIMEDOUT.
        default: throw DiskError(.syncFailed, operation: "write out", path: path)
        }
    }

    package func startWriteOut(from offset: Int64, count: Int) {
        guard isDurable, count > 0, pacer?.takeWriteback(of: offset..<offset + Int64(count), in: self) != true else { return }
        // Queueing consumes no write-back error, so after a failure the sync does the work, or reports it.
        _ = writeBack(from: offset, count: count, Self.startWriting)
    }

    /// This is a part of a checkpoint's work, so it counts as progress: a disk that is busy with it is not slow.
    func startEarlyWriteback(of range: Range<Int64>) {
        _ = writeBack(from: range.lowerBound, count: range.count, Self.startWriting)
        counters.noteWrittenOut(range.count)
    }

    /// - Returns: 0, or the errno.
    private func writeBack(from offset: Int64, count: Int, _ flags: UInt32) -> Int32 {
        while sync_file_range(file.number, offset, Int64(count), flags) != 0 {
            if errno != EINTR { return errno }
        }
        return 0
    }

    package func isInMemory(from offset: Int64, count: Int) -> Bool { firstUncached(from: offset, count: count) == nil }

    /// The first position in the range that is not known to be in the page cache.
    private func firstUncached(from offset: Int64, count: Int) -> Int64? {
        guard count > 0 else { return nil }
        let page = sysconf(Int32(_SC_PAGESIZE))
        let start = Int(offset) / page * page
        let length = Int(offset) + count - start
        // The mapping reads nothing from the disk. It is needed only for `mincore`.
        guard let map = mmap(nil, length, PROT_READ, MAP_SHARED, file.number, off_t(start)), map != MAP_FAILED else { return offset }
        defer { munmap(map, length) }
        return withUnsafeTemporaryAllocation(of: UInt8.self, capacity: (length + page - 1) / page) { pages in
            guard let base = pages.baseAddress, mincore(map, length, base) == 0 else { return offset }
            return pages.firstIndex { $0 & 1 == 0 }.map { Int64(start + $0 * page) }
        }
    }

    package func dropFromMemory(from offset: Int64, count: Int) {
        // A length of 0 would mean the rest of the file. This is only advice, so a failure does not matter.
        if count > 0 { _ = posix_fadvise(file.number, off_t(offset), off_t(count), POSIX_FADV_DONTNEED) }
    }

    /// - Returns: 0, or the errno.
    private func writeOne(at offset: Int64, _ piece: UnsafeRawBufferPointer) -> Int32 {
        var done = 0
        while done < piece.count {
            let count = pwrite(file.number, piece.baseAddress.map { $0 + done }, piece.count - done, off_t(offset) + off_t(done))
            if count > 0 {
                done += count
            } else if count == 0 {
                return EIO
            } else if errno != EINTR {
                return errno
            }
        }
        return 0
    }

    /// Writes as many buffers per system call as the kernel accepts, and resumes after a short write.
    ///
    /// - Returns: 0, or the errno.
    private func writeGathered(at offset: Int64, _ pieces: [UnsafeRawBufferPointer]) -> Int32 {
        withUnsafeTemporaryAllocation(of: iovec.self, capacity: min(pieces.count, Self.piecesPerCallMax)) { vectors in
            var position = off_t(offset)
            var piece = 0
            var skip = 0
            while true {
                var filled = 0
                var next = piece
                var from = skip
                while next < pieces.count && filled < vectors.count {
                    if let base = pieces[next].baseAddress, pieces[next].count > from {
                        // `iovec` declares the pointer mutable, but the kernel only reads through it.
                        vectors[filled] = iovec(
                            iov_base: UnsafeMutableRawPointer(mutating: base + from), iov_len: pieces[next].count - from)
                        filled += 1
                    }
                    next += 1
                    from = 0
                }
                if filled == 0 { return 0 }
                let count = pwritev(file.number, vectors.baseAddress, Int32(filled), position)
                if count < 0 {
                    if errno == EINTR { continue }
                    return errno
                }
                if count == 0 { return EIO }
                position += off_t(count)
                var left = count
                while piece < pieces.count && left >= pieces[piece].count - skip {
                    left -= pieces[piece].count - skip
                    piece += 1
                    skip = 0
                }
                skip += left
            }
        }
    }
}
