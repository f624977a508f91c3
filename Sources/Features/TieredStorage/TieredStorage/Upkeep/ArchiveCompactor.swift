import ArchiveFormat
package import Environment
import RecordLog
import Replication
package import Storage

/// Compacts a partition's archive on its leader, as if the archive were one more replica.
///
/// Every record that a copy has lost has a newer record after it, and tombstones stay until all copies are compacted. A consumer can
/// therefore begin in one copy and continue in another.
package final class ArchiveCompactor {
    private let partition: ArchiveSource
    private let ledger: ObjectLedger
    private var cleaning: ArchiveCleaning?
    private(set) var backoff = StoreBackoff()
    /// Transactions with records below this offset have their markers in the archive. A restore aborts the others, so their records may not
    /// replace any.
    private var stableOffset: Int64 = 0
    /// The next ``stableOffset``, and how far the archive must reach for it.
    private var pending: (stableOffset: Int64, end: Int64) = (0, 0)
    /// The last stable offset of the newest recovery point that this leader knows to be in the archive.
    private var recoveryStableOffset: Int64 = 0

    init(_ partition: ArchiveSource, ledger: ObjectLedger) {
        self.partition = partition
        self.ledger = ledger
    }

    package var isRunning: Bool { cleaning != nil }

    /// Records that a recovery point with this last stable offset is in the archive.
    package func noteRecoveryPoint(stableOffset: Int64) { recoveryStableOffset = max(recoveryStableOffset, stableOffset) }

    /// The archive may be compacted only below this offset. A restore drops or aborts the transactions from there on, so their records
    /// must not have replaced any.
    private var recoveryLimit: Int64 {
        partition.uploadsRecords && partition.local.hasTransactions ? recoveryStableOffset : .max
    }

    /// How urgent it is to compact the archive; nil if that is not due.
    package func urgency(at now: WallTime) -> Double? {
        guard let compaction = partition.settings.compaction, partition.settings.archive != nil, partition.environment.archive != nil,
            partition.isLeading, partition.mayChangeArchive, partition.environment.clock.now >= backoff.pausedUntil
        else { return nil }
        if partition.archiveEnd >= pending.end {
            stableOffset = pending.stableOffset
            pending = (partition.lastStableOffset, partition.highWatermark)
        }
        return partition.lookUp { try dirt(in: $0, compaction, at: now) }.flatMap { compaction.urgency($0, at: now) }
    }

    private func dirt(in archive: PartitionArchive, _ compaction: CompactionSettings, at now: WallTime) throws -> PartitionLog.Dirt {
        let objects = archive.segments
        var dirt = PartitionLog.Dirt()
        dirt.cleanBytes = try objects.size(upTo: archive.cleanedUpTo)
        let end = try cleanableEnd(of: archive, compaction, at: now)
        dirt.dirtyBytes = try objects.size(upTo: end) - dirt.cleanBytes
        let timed = try objects.first(from: archive.cleanedUpTo, inPagesWhere: { $0.maxTimestamp >= 0 }, where: { $0.maxTimestamp >= 0 })
        if let timed, timed.endOffset <= end { dirt.since = timed.maxTimestamp }
        return dirt
    }

    /// The end of the objects that may be compacted, including those that already are.
    private func cleanableEnd(of archive: PartitionArchive, _ compaction: CompactionSettings, at now: WallTime) throws -> Int64 {
        let youngest = compaction.youngest(at: now)
        let limit = min(stableOffset, recoveryLimit)
        let corrections = partition.environment.clock.corrections
        let kept = try archive.segments.first(from: archive.cleanedUpTo) { page in
            !page.isTimed || page.endOffset > limit || corrections.latestActualTime(upTo: page.maxTimestamp) >= youngest
        } where: { segment in
            let newest = segment.maxTimestamp >= 0 ? segment.maxTimestamp : partition.local.arrivalTime(below: segment.endOffset) ?? -1
            return corrections.actualTime(of: newest) >= youngest || segment.endOffset > limit
        }
        return kept?.baseOffset ?? archive.endOffset ?? archive.cleanedUpTo
    }

    /// Begins a compaction. ``PartitionArchiver`` runs its steps whenever no upload is due.
    package func begin(at now: WallTime, _ budget: CompactionBudget) {
        guard let compaction = partition.settings.compaction, let epoch = partition.leaderEpoch,
            let end = partition.lookUp({ try cleanableEnd(of: $0, compaction, at: now) })
        else { return }
        var rules = partition.local.cleaningRules(compaction, at: now, budget)
        rules.segmentBytes = Int64(partition.limits.archive.objectBytesMax)
        cleaning = ArchiveCleaning(
            partition.archive.segments, upTo: end, of: partition.settings.place,
            cleanedUpTo: partition.archive.cleanedUpTo, rules, epoch: epoch)
    }

    /// Abandons a running compaction, and forgets all progress.
    func cancel() {
        if isRunning { end() }
        backoff = StoreBackoff()
        stableOffset = 0
        pending = (0, 0)
    }

    /// The next step of a running compaction, unless it has to pause.
    func nextJob(at now: Instant) -> PartitionArchiver.Job? {
        guard isRunning, now >= backoff.pausedUntil else { return nil }
        return PartitionArchiver.Job(kind: .compact, urgency: 0, bytes: 2 * Int64(partition.limits.archive.objectBytesMax))
    }

    /// Runs the next step of the compaction on a worker thread, and logs its result.
    func runStep(in store: any ObjectStore, epoch: Int32, generation: UInt32, done: @escaping () -> Void) {
        guard let cleaning else { return done() }
        let topic = partition.settings.archive?.topic ?? ArchivedTopic()
        let logStart = partition.logStart
        partition.replica.runOnWorker(on: partition.environment.archivingLane) {
            Result { try cleaning.step(in: store, topic, logStart: logStart, generation: generation) }.mapError(
                StorageError.init(ofArchive:))
        } done: { [self] step in
            guard partition.leaderEpoch == epoch, self.cleaning === cleaning else { return done() }
            switch step {
            case .success(let step): proposeResult(of: step, done)
            case .failure(let error):
                noteFailure(error)
                done()
            }
        }
    }

    private func proposeResult(of step: ArchiveCleaning.Step, _ done: @escaping () -> Void) {
        backoff.succeeded()
        switch step {
        case .goesOn: done()
        case .replaces(let segment):
            partition.proposeReplacement(segment) { [self] in
                // If the entry was not logged, the old objects are still in use, and this compaction must not be logged as complete.
                if partition.has(segment) != true, segment.endOffset > partition.logStart { end() }
                done()
            }
        case .ended(let offset):
            end()
            partition.proposeCleaned(upTo: offset, done: done)
        }
    }

    private func noteFailure(_ error: StorageError) {
        let why = "cannot compact the archived segments: \(error.cause)"
        let environment = partition.environment
        if backoff.trouble != why { environment.log(.warning, "Raft group \(partition.group): \(why)") }
        backoff.failed(why, at: environment.clock.now)
        if case .archiveUnavailable = error, !backoff.isAtLongest { return }
        // Give up for a while: other partitions wait for their turn, and the next attempt reads everything again.
        backoff.pausedUntil = environment.clock.now + partition.limits.archive.delayMax
        end()
    }

    private func end() {
        cleaning = nil
        ledger.requestListing()
    }
}
