import Environment

/// Writes a flush in two steps, so that recovery can tell an interrupted write from damage.
///
/// The first write holds the whole flush, but its header has no checksum and is flagged as unsealed. The second write, the seal, sets the
/// checksum and clears the flag. The sync follows both, so an unsealed flush was never acknowledged.
///
/// A killed process leaves a prefix of its last write. The flag precedes the fields that identify a flush, and is the last byte that the
/// seal changes. A kill therefore leaves no flush, an unsealed one, or a complete one.
enum FlushSeal {
    /// The header's magic, checksum, version and flags.
    private static let bytes = 12
    /// Several bits of one byte: no flipped bit sets them all, and no write stops between them.
    private static let unsealedFlags: UInt16 = 0x00B7

    private static let unsealed: [UInt8] = {
        var start = [UInt8](repeating: 0, count: bytes)
        start.withUnsafeMutableBytes { start in
            start.store(FlushHeader.magic, at: 0)
            start.store(FlushHeader.version, at: 8)
            start.store(unsealedFlags, at: 10)
        }
        return start
    }()

    /// - Parameters:
    ///   - pieces: the bytes of a flush. The first piece begins with the whole header.
    ///   - preparesSmallFlushes: the pieces end with space that small flushes will overwrite.
    static func write(
        _ pieces: [UnsafeRawBufferPointer], at position: Int64, to file: any DiskFile, preparesSmallFlushes: Bool = false
    ) throws(DiskError) {
        let first = pieces[0]
        try unsealed.withUnsafeBufferPointer { start throws(DiskError) in
            let header = [UnsafeRawBufferPointer(start), UnsafeRawBufferPointer(rebasing: first[bytes...])]
            let all: [UnsafeRawBufferPointer] = header + pieces.dropFirst()
            if preparesSmallFlushes { try file.writeForOverwriting(at: position, all) } else { try file.write(at: position, all) }
        }
        try file.write(at: position, [UnsafeRawBufferPointer(rebasing: first[..<bytes])])
    }

    /// The checksum is ignored, because the seal may have been written in part.
    static func isMissing(from header: UnsafeRawBufferPointer) -> Bool {
        header.integer(at: 0) == FlushHeader.magic && header.integer(at: 8) == FlushHeader.version
            && header.integer(at: 10) == unsealedFlags
    }
}
