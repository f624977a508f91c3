import Environment
import Glibc
import Synchronization

/// Spreads the background work of one disk over time, as ``DiskPace`` decides, so that the journal's syncs do not wait for a burst.
/// It does nothing until it knows the journal's thread. Thread-safe.
final class DiskPacer: Sendable {
    private let clock = MachineClock()
    private let pace = Mutex(DiskPace())
    private let journalThread = Atomic<pthread_t>(0)
    /// Written by the journal's thread since its last sync.
    private let journalBytes = Atomic<Int>(0)
    /// Starting writeback blocks while the device's queue is full, so no event loop may do it.
    static let lane = ThreadLane(name: "writeback")
    private let isSyncing = Atomic(false)
    /// Held during a paced read, so that the device's queue has only one.
    private let reading = Mutex(())
    /// True in the jobs of a ``PacedLane``. No other thread may wait for the pacer.
    @TaskLocal static var isInBackground = false

    var rate: Double? { pace.withLock { $0.rate(at: clock.now) } }
    var pacesWrites: Bool { Self.isInBackground && rate != nil }
    var pacesReads: Bool { Self.isInBackground && pace.withLock { $0.pacesReads(at: clock.now) } }

    private var isOnJournalThread: Bool { journalThread.load(ordering: .relaxed) == pthread_self() }

    /// Call it on the journal's thread.
    func adoptJournalThread() { journalThread.store(pthread_self(), ordering: .relaxed) }

    func stop() { pace.withLock { $0.stop() } }

    func noteWritten(_ bytes: Int) { if isOnJournalThread { journalBytes.wrappingAdd(bytes, ordering: .relaxed) } }

    /// Starts the writeback on another thread, unless the calling thread may wait for the disk.
    /// - Returns: false if the caller must start it.
    func takeWriteback(of range: Range<Int64>, in file: PosixFile) -> Bool {
        guard !isOnJournalThread, !Self.isInBackground else { return false }
        // The queue must not keep descriptors open.
        Self.lane.run { [weak file] in file?.startEarlyWriteback(of: range) }
        return true
    }

    func beginSync() { if isOnJournalThread { isSyncing.store(true, ordering: .relaxed) } }

    func noteSync(begunAt start: Instant) {
        guard isOnJournalThread else { return }
        isSyncing.store(false, ordering: .relaxed)
        let bytes = journalBytes.exchange(0, ordering: .relaxed)
        let now = clock.now
        pace.withLock { $0.noteJournalSync(bytes: bytes, took: now - start, at: now) }
    }

    /// Blocks until no other paced read is in progress, and calls `fetch` with the number of bytes that it may read from the disk.
    func read(_ fetch: (Int) -> Void) {
        reading.withLock { _ in
            let bytes = pace.withLock { $0.beginRead() }
            let ready = clock.now
            // A sync consists of several operations in a row. Each of them would wait for another read.
            while isSyncing.load(ordering: .relaxed), clock.now - ready < DiskPace.syncWaitMax { usleep(200) }
            let start = clock.now
            fetch(bytes)
            let duration = clock.now - start
            usleep(UInt32(min(duration, DiskPace.readTime).nanosecondsSaturating / 1000))
            pace.withLock { $0.endRead(took: duration, total: clock.now - ready, at: clock.now) }
        }
    }

    /// Blocks until the work may begin.
    func wait(for work: @autoclosure () -> DiskPace.Work) {
        let start = clock.now
        while true {
            let current = work()
            guard let pause = pace.withLock({ $0.begin(current, waitingSince: start, at: clock.now) }) else { return }
            usleep(UInt32(pause.nanosecondsSaturating / 1000) + 1)
        }
    }
}

/// A lane whose jobs use the disk at the pacer's pace. Jobs that run together are sets of checkpoints, which pause before they begin.
final class PacedLane: Lane {
    private let lane: any Lane
    private let pacer: DiskPacer
    /// The sets of checkpoints that have not begun.
    private let waiting = Atomic<Int>(0)

    init(_ lane: any Lane, pacer: DiskPacer) {
        self.lane = lane
        self.pacer = pacer
    }

    func run(_ job: @escaping @Sendable () -> Void) { lane.run { DiskPacer.$isInBackground.withValue(true, operation: job) } }

    func run(together jobs: [@Sendable () -> Void]) {
        waiting.wrappingAdd(jobs.count, ordering: .relaxed)
        lane.run(together: jobs.map(paced))
    }

    private func paced(_ job: @escaping @Sendable () -> Void) -> @Sendable () -> Void {
        { [self] in
            pacer.wait(for: .checkpoint(backlog: waiting.load(ordering: .relaxed) - 1))
            waiting.wrappingSubtract(1, ordering: .relaxed)
            job()
        }
    }
}
