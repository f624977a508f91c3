/// The parts of a simulated disk's files whose reads fail with an input/output error. They outlast a restart.
struct BadSectors: Sendable {
    private struct Sector {
        var file: Int
        var bytes: Range<Int64>
        /// Set for a flaky sector: its lowest bit says whether the next read fails. The sector recovers when no set bit is left.
        var failures: UInt8?
    }

    private var sectors: [Sector] = []
    private(set) var failedReads = 0

    mutating func add(_ bytes: Range<Int64>, of file: Int, failures: UInt8?) {
        sectors.append(Sector(file: file, bytes: bytes, failures: failures))
    }

    /// Counts a read, and returns whether it fails.
    mutating func failsRead(of bytes: Range<Int64>, in file: Int) -> Bool {
        var fails = false
        for index in sectors.indices where sectors[index].file == file && sectors[index].bytes.overlaps(bytes) {
            if (sectors[index].failures ?? 1) & 1 == 1 { fails = true }
            sectors[index].failures? >>= 1
        }
        if fails { failedReads += 1 }
        return fails
    }

    /// A disk replaces a bad sector when it is written, and a truncated file gives it up.
    mutating func replace(_ bytes: Range<Int64>, in file: Int) { sectors.removeAll { $0.file == file && $0.bytes.overlaps(bytes) } }

    mutating func recoverFlaky() { sectors.removeAll { $0.failures != nil } }
}
