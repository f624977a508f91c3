/// Decides when appended bytes go to their file. See the README, "Delayed writes".
///
/// That happens when the segment's size passes a boundary. Each log has other boundaries, so that logs which grow at the same rate take
/// turns.
struct WriteSteps {
    /// A volume of 125 MB/s needs 2 ms for this, and counts it as one operation.
    static let bytesMax: Int64 = 256 << 10
    private static let pageBytes: Int64 = 4 << 10

    private let seed: Int64
    /// The most that may wait in memory; 0 if every append is written at once.
    var delayedBytesMax: Int64 = 0

    init(directory: String) {
        // Fibonacci hashing spreads consecutive names evenly. `Hasher` would differ between two runs of a simulation.
        let number = directory.utf8.reduce(UInt64(0)) { $0 &* 10 &+ UInt64($1) }
        seed = Int64((number &* 0x9E37_79B9_7F4A_7C15) >> 40)
    }

    /// Whether an append may join the bytes that already wait in memory.
    func delays(_ append: Range<Int64>, after delayed: Int) -> Bool {
        guard Int64(delayed + append.count) <= delayedBytesMax else { return false }
        return (append.lowerBound + seed) % delayedBytesMax + Int64(append.count) < delayedBytesMax
    }

    /// The part of the file to write back after an append to a log that does not delay: the largest steps that it has completed.
    func completedSteps(by append: Range<Int64>) -> Range<Int64> {
        // Only whole pages, so that none is written twice.
        let shift = seed * Self.pageBytes
        func boundary(before position: Int64) -> Int64 { max(0, position - (position + shift) % Self.bytesMax) }
        return boundary(before: append.lowerBound)..<boundary(before: append.upperBound)
    }
}
