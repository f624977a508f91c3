import Environment

/// A file beside the journal that holds the number of its last synced flush. A journal that ends before that flush has lost data.
///
/// The mark is written after the sync and is not synced itself, so it costs no disk wait. It is exact after the process was killed, and a
/// lower bound after a power loss. Layout (little-endian): flush u64 · crc u32.
struct DurableMark: Sendable {
    private static let bytes = 12
    private let disk: any Disk
    private let path: String
    private var file: (any DiskFile)?

    init(ofJournalIn directory: String, on disk: any Disk) {
        self.disk = disk
        path = directory + ".durable"
    }

    /// - Returns: 0 if the file is missing or torn; nil if the device cannot read it. It cannot be overwritten then, and must be removed.
    func read() throws(DiskError) -> UInt64? {
        let bytes: [UInt8]?
        do throws(DiskError) {
            bytes = try disk.exists(path) ? disk.contents(path, max: Self.bytes) : nil
        } catch {
            guard error.isReadFailure else { throw error }
            return nil
        }
        guard let bytes, bytes.count == Self.bytes else { return 0 }
        return bytes.withUnsafeBytes { raw in
            let flush: UInt64 = raw.integer(at: 0)
            return raw.integer(at: 8) == Self.checksum(flush) ? flush : 0
        }
    }

    /// Without disk space or a free descriptor the earlier mark stays, which is still a lower bound.
    mutating func advance(to flush: UInt64) throws(DiskError) {
        do throws(DiskError) {
            let file = if let file { file } else { try disk.open(path, .create) }
            self.file = file
            try withUnsafeBytes(of: (flush.littleEndian, Self.checksum(flush).littleEndian)) { bytes throws(DiskError) in
                try file.write(at: 0, [bytes])
            }
        } catch {
            guard error.isShortage else { throw error }
        }
    }

    func remove() throws(DiskError) {
        guard try disk.exists(path) else { return }
        try disk.remove(path)
        try disk.syncDirectory(path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "")
    }

    private static func checksum(_ flush: UInt64) -> UInt32 { Checksum(generation: flush, segment: 0, position: 0).value }
}
