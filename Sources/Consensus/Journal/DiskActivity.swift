import Environment

/// How long the journal's writes took since the last ``Journal/takeActivity()``. The times leave out an allowance for the size of each
/// write, so that a busy disk does not look slow.
public struct DiskActivity: Sendable, Equatable {
    /// The mean time of the writes that completed, with their syncs; nil if there were none.
    public var completed: Duration?
    /// The time so far of the write in progress; nil if there is none.
    public var pending: Duration?
    /// Whether a probe was among the completed writes.
    public var hasProbe = false
    /// Whether the journal had other work than probes: a flush has completed, or batches are waiting.
    public var hasFlush = false

    public init() {}
}

/// Times the jobs of the journal's worker thread.
struct DiskMeter: Sendable {
    /// The allowance for size: 50 MB/s.
    private static let nanosecondsPerByte = 20

    /// When the current job was queued, plus its allowance.
    private var start: Instant?
    private var count = 0
    private var total = Duration.zero
    private var activity = DiskActivity()

    mutating func begin(at now: Instant?) { start = now }

    mutating func allow(bytes: Int) { start = start.map { $0 + .nanoseconds(bytes * Self.nanosecondsPerByte) } }

    mutating func end(at now: Instant?, flushed: Bool, probed: Bool) {
        defer { start = nil }
        guard let start, let now, flushed || probed else { return }
        count += 1
        total += max(.zero, now - start)
        if flushed { activity.hasFlush = true }
        if probed { activity.hasProbe = true }
    }

    mutating func take(at now: Instant) -> DiskActivity {
        var result = activity
        result.completed = count > 0 ? total / count : nil
        result.pending = start.map { max(.zero, now - $0) }
        count = 0
        total = .zero
        activity = DiskActivity()
        return result
    }
}

/// Measures a disk that has nothing else to write. It creates a file, because that is as slow as the slowest kind of journal write: the
/// sync waits for the file system's own journal.
enum DiskProbe {
    private static let page = [UInt8](repeating: 0x55, count: 4096)

    /// Blocks.
    /// - Returns: false if the disk has no space or file descriptor to spare.
    static func run(on disk: any Disk, in directory: String, freeBytesMin: Int64) throws(DiskError) -> Bool {
        guard try disk.freeBytes() - Int64(page.count) >= freeBytesMin else { return false }
        let path = directory + "/probe"
        var isWritten = true
        do throws(DiskError) {
            let file = try disk.open(path, .create)
            try page.withUnsafeBufferPointer { (page) throws(DiskError) in try file.write(at: 0, [UnsafeRawBufferPointer(page)]) }
            try file.sync()
        } catch {
            guard error.isShortage else { throw error }
            isWritten = false
        }
        if try disk.exists(path) { try disk.remove(path) }
        return isWritten
    }
}
