import ArchiveFormat
package import Environment
import RecordLog
import Replication
import Storage

/// Decides which job a partition's leader runs next on the object store, and passes it to the part that does it.
///
/// Its state is valid for one leadership. The partition drops the archiver when the role changes, so a late callback changes only the
/// old one.
package final class PartitionArchiver {
    package struct Job {
        enum Kind {
            case restore, manifest, refill, compact, merge
            case upload
            case tidy(RemovalFence)
        }

        let kind: Kind
        /// Jobs with a higher number run first.
        package let urgency: Int64
        /// About how much memory it needs for records.
        package var bytes: Int64 = 0
    }

    /// Waits until the archive has everything that the records committed so far can refer to. Its callback gets nil then, or else why not.
    package typealias Prerequisites = (@escaping (String?) -> Void) -> Void

    /// How far a partition is with a flush.
    package enum FlushState { case done, waiting, failing }

    /// Whether the leader has found that the store has what the partition has logged as archived.
    private enum StoreCheck { case pending, refilling, passed }

    /// The time between two calls of ``nextJob(at:_:)`` for an idle partition.
    package static let interval: Duration = .seconds(1)

    private let partition: ArchiveSource
    private let store: OwnedArchive?
    private let ledger: ObjectLedger
    private let generations = ObjectGenerations()
    private let uploads: ArchiveUploads
    private let manifest: ManifestUpdater
    private let refiller: ArchiveRefiller
    private let tidier: ArchiveTidier
    private let merger: ArchiveMerger
    private lazy var restorer = PartitionRestorer(partition)
    package let compactor: ArchiveCompactor
    package let audit: ObjectAudit
    private var storeCheck = StoreCheck.pending
    /// A restore, a refill, a step of a compaction or a merge is running. Each changes the list of objects, so they exclude each other.
    private var isRewriting = false
    /// Of the restore.
    private var backoff = StoreBackoff()
    private var obstacle: String?
    /// The latest flush that the partition takes part in, and the offset that it has to reach.
    private var flushing = (serial: 0, end: Int64(0))

    init(_ partition: ArchiveSource, store: OwnedArchive?) {
        self.partition = partition
        self.store = store
        ledger = ObjectLedger(deletedPerTurn: 4 * partition.limits.archive.removalsMax)
        audit = ObjectAudit(partition)
        refiller = ArchiveRefiller(partition, ledger: ledger, audit: audit)
        manifest = ManifestUpdater(partition, ledger: ledger, refiller: refiller)
        tidier = ArchiveTidier(partition, ledger: ledger, manifest: manifest)
        uploads = ArchiveUploads(partition, ledger: ledger, generations: generations)
        merger = ArchiveMerger(partition, ledger: ledger)
        compactor = ArchiveCompactor(partition, ledger: ledger)
    }

    /// May be called during replay, so it must not propose anything.
    func handle(_ event: ArchiveEvent) {
        switch event {
        case .leadershipBegan: ledger.requestListing()
        case .objectsDeleted(let objects):
            ledger.noteDeleted(objects)
            if partition.settings.archive == nil { ledger.requestListing() }
        case .objectsReplaced(let objects, let segment):
            ledger.noteObsolete(objects)
            manifest.noteRewritten(segment.baseOffset..<segment.endOffset)
        case .archiveLeft(let objects):
            ledger.noteDeleted(objects)
            ledger.leaveArchive()
            manifest.noteRewritten(0..<Int64.max)
            compactor.cancel()
        case .readMissed(let object): audit.noteMissedByRead(object)
        case .compactionDisabled: compactor.cancel()
        }
    }

    // MARK: - Status

    package var report: ArchiveReport {
        var report = ArchiveReport(partition.archive, trouble: trouble)
        guard partition.uploadsRecords else { return report }
        report.waitingBytes = partition.log.byteCount(from: partition.archiveEnd) + manifest.unlistedBytes
        if let since = partition.waitingSince(manifestEnd ?? partition.archiveEnd) {
            report.oldestWaiting = partition.environment.clock.now - since
        }
        return report
    }

    private var trouble: String? {
        guard partition.environment.archive != nil else { return ArchiveReport.withoutArchive }
        let background = compactor.backoff.trouble ?? tidier.backoff.trouble ?? merger.backoff.trouble
        return uploadTrouble ?? audit.trouble ?? background
    }

    /// Why records do not reach the archive.
    package var uploadTrouble: String? {
        let causes = [backoff.trouble, obstacle, uploads.backoff.trouble, manifest.backoff.trouble, refiller.backoff.trouble]
        return causes.compactMap { $0 }.first
    }

    /// The manifest in the store covers all records below this offset; nil until this leader has written or checked it.
    package var manifestEnd: Int64? { manifest.end }

    /// Whether the store may still have objects to delete, even if the topic has disabled tiered storage.
    var mayHaveLeftovers: Bool { ledger.needsListing }

    /// The refiller is about to upload absent objects again, so an audit would report them too early.
    package var isRefilling: Bool { storeCheck == .refilling }

    /// Whether the replicas may delete their copies of archived records.
    /// - Parameter isPressed: the disk is nearly full.
    func permitsLocalDeletion(isPressed: Bool) -> Bool {
        // Another cluster may delete the objects of a barred archive.
        guard store?.standing.isBarred != true else { return false }
        // A full disk does not wait for a store that is down.
        return storeCheck == .passed || isPressed && storeCheck == .pending
    }

    // MARK: - Flushing

    /// Uploads the records below an offset without waiting for more.
    package func flush(through offset: Int64) { uploads.flush(through: offset) }

    /// Takes part in a flush, which covers the records that are committed when the partition first sees its serial number.
    package func flush(serial: Int) -> FlushState {
        guard partition.uploadsRecords, !partition.isToBeRestored else { return .done }
        if serial > flushing.serial {
            flushing = (serial, partition.highWatermark)
            uploads.flush(through: flushing.end)
            uploads.retryNow()
            manifest.retryNow()
        }
        // The response to the flush must already have the report of absent objects.
        let isReported = !audit.hasAbsentObjects || audit.trouble != nil
        if let manifestEnd, manifestEnd >= flushing.end, isReported { return .done }
        return uploadTrouble == nil && partition.environment.archive != nil ? .waiting : .failing
    }

    // MARK: - Scheduling

    /// The most urgent job that is due. Several jobs of a partition may run at the same time.
    package func nextJob(at now: Instant, _ access: ArchiveAccess) -> Job? {
        guard let epoch = partition.leaderEpoch else { return nil }
        if partition.isToBeRestored { return isRewriting || now < backoff.pausedUntil ? nil : Job(kind: .restore, urgency: .max) }
        guard partition.mayChangeArchive else { return nil }
        obstacle = access.obstacle
        if let scope = access.scope { manifest.aim(at: scope, in: access.store) }
        storeCheck = !refiller.isIdle ? .refilling : manifestEnd == nil ? .pending : .passed
        guard access.scope != nil, tidier.prepare(epoch: epoch, isRewriting: isRewriting) else { return nil }
        let bytes = 2 * Int64(partition.limits.archive.objectBytesMax)
        if manifest.isDue(at: now, isSettled: uploads.isIdle && !compactor.isRunning) { return Job(kind: .manifest, urgency: .max - 1) }
        if !isRewriting, refiller.isDue(at: now) { return Job(kind: .refill, urgency: refiller.waitingBytes, bytes: bytes) }
        guard manifest.permitsUploads else { return nil }
        if let job = uploads.nextJob(at: now) { return job }
        let isSettled = uploads.isIdle && !isRewriting && manifest.isCurrent
        if let written = manifest.written, tidier.isDue(at: now, through: written.extent.removals, isSettled: isSettled) {
            return Job(kind: .tidy(.after(written, in: access.store)), urgency: 0)
        }
        guard !isRewriting, manifestEnd != nil else { return nil }
        if compactor.isRunning { return compactor.nextJob(at: now) }
        return merger.isDue(at: now) ? Job(kind: .merge, urgency: -1, bytes: bytes) : nil
    }

    /// Runs the job that ``nextJob(at:_:)`` has just returned.
    /// - Parameters:
    ///   - progress: called on this core if the partition may have another job although this one is still running.
    ///   - done: called on this core when the job has succeeded or failed.
    package func run(
        _ job: Job, _ access: ArchiveAccess, prerequisites: @escaping Prerequisites, progress: @escaping () -> Void,
        done: @escaping () -> Void
    ) {
        guard let epoch = partition.leaderEpoch else { return done() }
        let store = access.store
        func rewriting() -> () -> Void {
            isRewriting = true
            return { [self] in
                isRewriting = false
                done()
            }
        }
        switch job.kind {
        case .restore: restore(from: access.store.base, epoch, rewriting())
        case .manifest: manifest.write(epoch: epoch, done: done)
        case .refill: refiller.run(in: store, epoch: epoch, generation: generations.next(), done: rewriting())
        case .upload: uploads.start(to: store, epoch: epoch, prerequisites: prerequisites, progress: progress, done: done)
        case .tidy(let fence): tidier.run(in: store.base, fence, epoch: epoch, done: done)
        case .compact: compactor.runStep(in: store, epoch: epoch, generation: generations.next(), done: rewriting())
        case .merge: merger.run(in: store, epoch: epoch, generation: generations.next(), done: rewriting())
        }
    }

    // MARK: - Restoring

    private func restore(from store: any ObjectStore, _ epoch: Int32, _ done: @escaping () -> Void) {
        restorer.run(from: store, epoch: epoch) { [self] failure in
            if let failure { backoff.failed(failure.cause, in: partition) } else { backoff.succeeded() }
            done()
        }
    }
}

/// Counts the objects of one leadership. See ``ArchivedSegment/generation``.
final class ObjectGenerations {
    private var last: UInt32 = 0

    func next() -> UInt32 {
        last += 1
        return last
    }
}

/// What a partition reports to its leader's archiver.
enum ArchiveEvent {
    /// The replica has become the leader of a partition that already uses tiered storage.
    case leadershipBegan
    /// Retention or DeleteRecords has removed these objects from the replicated list.
    case objectsDeleted(ObjectLedger.Names)
    case objectsReplaced([ArchivedName], by: ArchivedSegment)
    /// The topic has disabled tiered storage, which has removed these last objects from the list.
    case archiveLeft(ObjectLedger.Names)
    /// A download has not found this object.
    case readMissed(ArchivedName)
    case compactionDisabled
}
