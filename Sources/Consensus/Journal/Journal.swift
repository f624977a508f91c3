public import Environment
import NIOCore
import Raft
import Synchronization

/// The node's single write-ahead log. It holds the entries and hard states of all Raft groups, and writes all waiting batches as one
/// flush, with one sync.
///
/// Any thread may submit batches, and one worker thread writes them. A completed batch is durable, and every batch is atomic across a
/// crash. A replica that needs entries which the journal has released gets them from the state machine's own files.
public final class Journal: Sendable {
    /// State shared between the worker thread and the submitting threads.
    struct Shared: Sendable {
        var control: [JournalBatch] = []
        var bulk: [JournalBatch] = []
        var waitingBytes = 0
        /// Whether a flush job is queued or running on the worker thread.
        var scheduled = false
        var stopped: String?
        /// The disk's free bytes at the last query, minus what has been written or accepted since.
        var freeBytes: Int64
        /// Bytes that can still be written on a full disk: the preallocated part of the newest segment file, or the ``SpaceReserve``.
        var preparedBytes: Int64
        var statistics: JournalStatistics
        var erasure: ErasureStatus
        /// For the next flush.
        var erasureStep: ErasureRound.Step?
        var wantsProbe = false
        var meter = DiskMeter()
        var offline: Set<RaftGroupID> = []

        var hasWork: Bool { !control.isEmpty || !bulk.isEmpty || erasureStep != nil || wantsProbe }

        /// - Returns: whether the caller must queue a job.
        mutating func schedule(_ clock: (any Environment.Clock)?) -> Bool {
            guard !scheduled else { return false }
            scheduled = true
            meter.begin(at: clock?.now)
            return true
        }

        /// Whether `batch` fits into `preparedBytes` together with the waiting batches.
        func isPrepared(for batch: JournalBatch) -> Bool {
            let headers = Int64(control.count + bulk.count + 2) * Int64(FlushHeader.bytes + FlushHeader.alignment)
            return Int64(waitingBytes) + Int64(batch.bytes) + headers <= preparedBytes
        }
    }

    let shared: Mutex<Shared>
    /// Used only by the worker thread. The lock satisfies the compiler and guards against misuse.
    let writer: Mutex<JournalWriter>
    let disk: any Disk
    let lane: any Lane
    let limits: JournalLimits
    let client: any JournalClient
    /// Used only to measure how long writes take.
    let clock: (any Environment.Clock)?

    private init(
        _ writer: JournalWriter, freeBytes: Int64, disk: any Disk, lane: any Lane, limits: JournalLimits,
        clock: (any Environment.Clock)?, client: any JournalClient
    ) {
        let statistics = writer.statistics
        self.shared = Mutex(
            Shared(freeBytes: freeBytes, preparedBytes: writer.preparedBytes, statistics: statistics, erasure: writer.erasure.status))
        self.writer = Mutex(writer)
        self.disk = disk
        self.lane = lane
        self.limits = limits
        self.client = client
        self.clock = clock
    }

    /// Opens the journal in `directory`, which is created if necessary. Truncates a torn tail and returns each group's recovered state.
    /// Blocks, so call it before the cores start.
    ///
    /// - Parameters:
    ///   - lane: where writes and syncs will run.
    ///   - random: generates the generations that invalidate bytes from earlier uses of a file. Use a different seed for each opening.
    ///   - clock: measures how long syncs take.
    ///   - review: gets the journal's end before any file changes, and returns whether to open in spite of a loss. With it, the journal
    ///     also keeps a ``DurableMark``.
    /// - Throws: ``JournalError`` if the disk fails, or if durable bytes are damaged or missing. The journal is then left unchanged.
    public static func open(
        disk: any Disk, directory: String = "journal", lane: any Lane, limits: JournalLimits, random: SeededRandom,
        clock: (any Environment.Clock)? = nil, client: any JournalClient, review: ((JournalEnd) -> Bool)? = nil
    ) throws(JournalError) -> (journal: Journal, groups: [RaftGroupID: RecoveredGroup]) {
        var recovery = JournalRecovery(disk: disk, directory: directory)
        let mark = review.map { _ in DurableMark(ofJournalIn: directory, on: disk) }
        let durable: UInt64?
        do { durable = try mark?.read() } catch { throw JournalError(error) }
        try recovery.scan(durable: durable ?? 0)
        let acceptsLoss = review?(recovery.end) ?? false
        var repairs: [JournalBatch] = []
        if let loss = recovery.loss {
            guard acceptsLoss else { throw loss }
            repairs = [try recovery.salvage(durable: durable ?? 0)]
        }
        do throws(DiskError) {
            if recovery.loss == nil { try recovery.dropUnreadableSpace() }
            if recovery.loss != nil || durable == nil { try mark?.remove() }
        } catch { throw JournalError(error) }
        let groups = try recovery.groups()
        var writer = try JournalWriter(recovery, limits: limits, random: random)
        writer.mark = mark
        if let written = try writer.write(repairs) { try writer.sync(written, clock: nil) }
        let freeBytes: Int64
        do { freeBytes = try disk.freeBytes() } catch { throw JournalError(error) }
        try writer.noteFree(freeBytes)
        let journal = Journal(
            writer, freeBytes: freeBytes, disk: disk, lane: lane, limits: limits, clock: clock, client: client)
        return (journal, groups)
    }

    /// Queues a batch. The client is notified when it is durable. May be called from any thread.
    ///
    /// - Throws: ``JournalError/noSpace(free:)``, ``JournalError/entryTooLarge(bytes:)`` or ``JournalError/stopped(reason:)``. The batch is
    ///   then not queued.
    public func submit(_ batch: JournalBatch) throws(JournalError) {
        for case .entries(_, let entries) in batch.operations {
            for entry in entries where entry.payload.readableBytes > RecordFormat.payloadBytesMax {
                throw .entryTooLarge(bytes: entry.payload.readableBytes)
            }
        }
        let schedule = try shared.withLock { shared throws(JournalError) -> Bool in
            if let reason = shared.stopped { throw .stopped(reason: reason) }
            if batch.growsTheJournal, !(batch.mayUseReserve && shared.isPrepared(for: batch)) {
                let reserve = batch.mayUseReserve ? limits.freeBytesReserve / 16 : limits.freeBytesReserve
                try requireSpace(for: batch.bytes, above: reserve, &shared)
            }
            switch batch.priority {
            case .control: shared.control.append(batch)
            case .bulk: shared.bulk.append(batch)
            }
            shared.waitingBytes += batch.bytes
            shared.freeBytes -= 2 * Int64(batch.bytes)
            return shared.schedule(clock)
        }
        if schedule { lane.run { self.flush() } }
    }

    /// Whether there is disk space for a batch of entries. A leader checks this before it proposes, and a follower before it accepts.
    /// - Parameter isSmall: the data keeps clients working and grows slowly, so it may use three quarters of the reserve.
    public func hasSpace(for bytes: Int, isSmall: Bool = false) -> Bool {
        shared.withLock { shared in
            do throws(JournalError) {
                let reserve = isSmall ? limits.freeBytesReserve / 4 : limits.freeBytesReserve
                try requireSpace(for: bytes, above: reserve, &shared)
                return true
            } catch { return false }
        }
    }

    private func requireSpace(for bytes: Int, above reserve: Int64, _ shared: inout Shared) throws(JournalError) {
        if shared.freeBytes - Int64(bytes) >= reserve { return }
        // The estimate is too low. Query the disk, because space may have been freed since.
        do { shared.noteFree(try disk.freeBytes()) } catch { throw JournalError(error) }
        if shared.freeBytes - Int64(bytes) < reserve { throw .noSpace(free: shared.freeBytes) }
    }

    /// Has the worker thread do something besides writing batches.
    private func request(_ change: (inout Shared) -> Void) {
        let schedule = shared.withLock { shared in
            guard shared.stopped == nil else { return false }
            change(&shared)
            return shared.schedule(clock)
        }
        if schedule { lane.run { self.flush() } }
    }

    /// Begins to replace all files of the journal, so that the released entries in them leave the disk. The host then checkpoints
    /// ``ErasureStatus/pinning`` and calls ``continueErasure(moving:)`` until ``ErasureStatus/rounds`` rises. A round waits while the disk
    /// is below its reserve.
    public func beginErasure() { request { $0.erasureStep = ErasureRound.Step(beginsRound: true) } }

    /// Takes the next step of a round.
    /// - Parameter groups: no checkpoint can release their entries, so these are copied to the new files.
    public func continueErasure(moving groups: [RaftGroupID] = []) {
        request { shared in
            var step = shared.erasureStep ?? ErasureRound.Step()
            step.groupsToMove.formUnion(groups)
            shared.erasureStep = step
        }
    }

    public var erasure: ErasureStatus { shared.withLock { $0.erasure } }

    /// Marks a group whose entries no checkpoint will release for now. The journal moves them, so that they do not pin its oldest segment.
    public func setOffline(_ group: RaftGroupID, _ isOffline: Bool) {
        shared.withLock { if isOffline { $0.offline.formUnion([group]) } else { $0.offline.subtract([group]) } }
    }

    public var offlineGroups: Set<RaftGroupID> { shared.withLock { $0.offline } }

    /// The path of a segment file that the journal needs, but that has lost its name. What was written to it ends with this process.
    /// Blocks.
    public func findMissingFile() throws(DiskError) -> String? {
        for path in writer.withLock({ $0.segmentPaths }) where try !disk.exists(path) {
            // The file may have been recycled meanwhile.
            if writer.withLock({ $0.segmentPaths.contains(path) }) { return path }
        }
        return nil
    }

    /// Times a small write and its sync. The result appears in ``takeActivity()``.
    public func probe() { request { $0.wantsProbe = true } }

    /// How long writes took since the last call. Empty if the journal has no clock.
    public func takeActivity() -> DiskActivity {
        shared.withLock { shared in
            guard let clock else { return DiskActivity() }
            var activity = shared.meter.take(at: clock.now)
            if shared.waitingBytes > 0 { activity.hasFlush = true }
            return activity
        }
    }

    /// Bytes submitted and not yet written: what back-pressure looks at.
    public var waitingBytes: Int { shared.withLock { $0.waitingBytes } }

    public var statistics: JournalStatistics { shared.withLock { $0.statistics } }

    /// Bytes of entries not yet released.
    public var uncheckpointedBytes: Int64 { shared.withLock { $0.statistics.uncheckpointedBytes } }
}
