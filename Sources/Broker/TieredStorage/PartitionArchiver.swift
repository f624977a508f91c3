package import Environment
import NIOCore
import Raft
import RecordLog
import Replication

/// Decides which job a partition's leader runs next on the object store, and passes it to the part that does it.
///
/// Its state is valid for one leadership. ``Partition`` replaces the archiver when the role changes, so a late callback changes only the
/// old one.
package final class PartitionArchiver {
    package struct Job {
        enum Kind { case restore, manifest, refill, upload, tidy, compact, merge }

        let kind: Kind
        /// Jobs with a higher number run first.
        package let urgency: Int64
        /// About how much memory it needs for records.
        package var bytes: Int64 = 0
    }

    /// How far a partition is with a flush.
    package enum FlushState { case done, waiting, failing }

    /// The time between two calls of ``nextJob(at:_:)`` for an idle partition.
    package static let interval: Duration = .seconds(1)
    static let withoutArchive = "this node has no archive (tiered storage) configured: use the same archive settings as on the other nodes"

    private let partition: PartitionState
    private let generations = ObjectGenerations()
    private let uploads: ArchiveUploads
    private let manifest: ManifestUpdater
    private let refiller: ArchiveRefiller
    private let tidier: ArchiveTidier
    private let merger: ArchiveMerger
    private lazy var restorer = PartitionRestorer(partition)
    package let compactor: ArchiveCompactor
    /// A restore, a refill, a step of a compaction or a merge is running. Each changes the list of objects, so they exclude each other.
    private var isRewriting = false
    /// Of the restore.
    private var backoff = StoreBackoff()
    private var obstacle: String?
    /// The latest flush that the partition takes part in, and the offset that it has to reach.
    private var flushing = (serial: 0, end: Int64(0))

    init(_ partition: PartitionState, aborts: AbortIndexer) {
        self.partition = partition
        refiller = ArchiveRefiller(partition)
        manifest = ManifestUpdater(partition, refiller: refiller)
        tidier = ArchiveTidier(partition, manifest: manifest)
        uploads = ArchiveUploads(partition, aborts: aborts, generations: generations)
        merger = ArchiveMerger(partition)
        compactor = ArchiveCompactor(partition)
    }

    // MARK: - Status

    var report: ArchiveReport {
        let archive = partition.image.archive
        var report = ArchiveReport(bytes: archive.byteCount, objects: archive.segments.count, waitingBytes: 0, trouble: trouble)
        guard partition.uploadsRecords else { return report }
        report.waitingBytes = partition.log.byteCount(from: partition.archiveEnd) + manifest.unlistedBytes
        if let since = partition.unarchived.since(manifestEnd ?? partition.archiveEnd) {
            report.oldestWaiting = partition.environment.clock.now - since
        }
        return report
    }

    private var trouble: String? {
        guard partition.environment.archive != nil else { return Self.withoutArchive }
        let background = compactor.backoff.trouble ?? tidier.backoff.trouble ?? merger.backoff.trouble
        return uploadTrouble ?? partition.leadership?.missingObjects ?? background
    }

    /// Why records do not reach the archive.
    package var uploadTrouble: String? {
        let causes = [backoff.trouble, obstacle, uploads.backoff.trouble, manifest.backoff.trouble, refiller.backoff.trouble]
        return causes.compactMap { $0 }.first
    }

    /// The manifest in the store covers all records below this offset; nil until this leader has written or checked it.
    package var manifestEnd: Int64? { partition.usesManifest ? manifest.end : partition.archiveEnd }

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
        let isReported = partition.leadership.map { $0.absentObjects.isEmpty || $0.missingObjects != nil } ?? true
        if let manifestEnd, manifestEnd >= flushing.end, isReported { return .done }
        return uploadTrouble == nil && partition.environment.archive != nil ? .waiting : .failing
    }

    // MARK: - Scheduling

    /// The most urgent job that is due. Several jobs of a partition may run at the same time.
    package func nextJob(at now: Instant, _ access: ArchiveAccess) -> Job? {
        guard partition.isLeading, partition.replica.featureLevel >= FeatureLevel.archive else { return nil }
        if partition.isToBeRestored { return isRewriting || now < backoff.pausedUntil ? nil : Job(kind: .restore, urgency: .max) }
        guard partition.mayChangeArchive else { return nil }
        obstacle = access.obstacle
        if partition.usesManifest, let scope = access.scope { manifest.aim(at: scope, in: access.store) }
        partition.leadership?.archiveCheck = !refiller.isIdle ? .refilling : manifestEnd == nil ? .pending : .passed
        guard partition.usesManifest ? access.scope != nil : !access.isBarred, tidier.prepare(isRewriting: isRewriting) else { return nil }
        let bytes = 2 * Int64(partition.limits.archive.objectBytesMax)
        if manifest.isDue(at: now, isSettled: uploads.isIdle && !compactor.isRunning) { return Job(kind: .manifest, urgency: .max - 1) }
        if !isRewriting, refiller.isDue(at: now) { return Job(kind: .refill, urgency: refiller.waitingBytes, bytes: bytes) }
        guard !partition.usesManifest || manifest.permitsUploads else { return nil }
        if let job = uploads.nextJob(at: now) { return job }
        if tidier.isDue(at: now, isSettled: uploads.isIdle && !isRewriting) { return Job(kind: .tidy, urgency: 0) }
        guard !isRewriting, manifestEnd != nil else { return nil }
        if compactor.isRunning { return now >= compactor.backoff.pausedUntil ? Job(kind: .compact, urgency: 0, bytes: bytes) : nil }
        return merger.isDue(at: now) ? Job(kind: .merge, urgency: -1, bytes: bytes) : nil
    }

    /// Runs the job that ``nextJob(at:_:)`` has just returned.
    /// - Parameters:
    ///   - progress: called on this core if the partition may have another job although this one is still running.
    ///   - done: called on this core when the job has succeeded or failed.
    package func run(_ job: Job, _ access: ArchiveAccess, progress: @escaping () -> Void, done: @escaping () -> Void) {
        guard let epoch = partition.leadership?.epoch else { return done() }
        let store = access.store
        // A cluster at an older feature level has no manifest, and cannot become the owner.
        let owned = partition.usesManifest ? store : nil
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
        case .upload: uploads.start(to: store, owned, epoch: epoch, progress: progress, done: done)
        case .tidy: tidier.run(in: access.store, epoch: epoch, done: done)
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

extension PartitionState {
    /// Whether the cluster keeps a manifest in the archive, and checks that it is the archive's owner.
    var usesManifest: Bool { !isRemoved && replica.featureLevel >= FeatureLevel.archiveManifest }

    /// Whether the objects under the partition's prefix are its own. Until a restore has finished, they are the earlier topic's.
    var mayChangeArchive: Bool {
        switch settings.objects {
        case .own: true
        case .adopted: image.archive.isRestored
        case .borrowed: false
        }
    }

    var uploadsRecords: Bool { settings.archive?.takesRecords ?? false }
}
