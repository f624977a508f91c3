import ArchiveFormat
import Environment
import Raft
import RecordLog
import Replication
import Storage

/// Keeps a partition's manifest in the store equal to the replicated list of its objects. Runs on the leader.
///
/// Before it replaces a manifest that it has not written, it checks that the partition knows everything in it. Before it writes the first
/// one of an owner epoch, it checks that the objects exist.
final class ManifestUpdater {
    /// Changes whenever the manifest has to.
    struct Extent: Equatable, Sendable {
        var start: Int64
        var end: Int64
        /// See ``ObjectLedger/removals``.
        var removals: Int
    }

    /// What the store is known to have.
    struct Written: Sendable {
        var extent: Extent
        var scope: OwnedArchive.Scope
        var outcome: PartitionManifestWriter.Outcome
    }

    private enum JobResult: Sendable {
        case written(PartitionManifestWriter.Outcome)
        /// The store no longer has what this leader wrote last.
        case replaced
        /// The stored manifest has a change that the partition does not know.
        case ahead
        case lacks([ArchiveRefiller.Gap])
        case failed(StorageError)
    }

    private let partition: ArchiveSource
    private let ledger: ObjectLedger
    private let refiller: ArchiveRefiller
    /// The store and the owner epoch that the rest of the state is about.
    private var target: (store: OwnedArchive, scope: OwnedArchive.Scope)?
    private(set) var written: Written?
    /// The next write must look at all objects, because the store may have something other than ``written``.
    private var isUncertain = true
    private(set) var isRunning = false
    private(set) var backoff = StoreBackoff()
    private var lastStart = Instant.origin
    /// When to compare the stored manifest with the partition although nothing has changed.
    private var nextCheck = Instant.origin
    private var nextPageCheck = Instant.origin
    /// Pages that the manifest no longer uses. ``ArchiveTidier`` takes them.
    private var replacedPages: [String] = []
    /// The offsets of the objects that have replaced others since the last write began.
    private var rewrittenOffsets: [Range<Int64>] = []

    /// The least time between two writes while more changes are on their way.
    private static let pause: Duration = .seconds(1)
    /// How long after a deletion the manifest is read again. Requests that had timed out may have replaced both copies with older ones.
    private static let lateWriteMax: Duration = .seconds(60)

    init(_ partition: ArchiveSource, ledger: ObjectLedger, refiller: ArchiveRefiller) {
        self.partition = partition
        self.ledger = ledger
        self.refiller = refiller
    }

    private var extent: Extent {
        Extent(start: partition.logStart, end: partition.archiveEnd, removals: ledger.removals)
    }

    var isCurrent: Bool { written?.extent == extent && !isRunning }

    /// The manifest in the store covers all records below this offset; nil until this leader has written it under the current owner epoch.
    var end: Int64? { written.flatMap { $0.scope == target?.store.scope ? $0.extent.end : nil } }

    /// Whether the store is known to have nothing that the partition does not know, so that objects may be uploaded.
    var permitsUploads: Bool { written != nil || refiller.hasSurveyed }

    /// The bytes of the objects that the manifest in the store may lack. A restore would not find them.
    var unlistedBytes: Int64 {
        guard partition.isLeading else { return 0 }
        let segments = partition.archive.segments
        guard let end = written?.extent.end else { return max(refiller.waitingBytes, segments.last?.size ?? 0) }
        return partition.lookUp { _ in try segments.size - segments.size(upTo: end) } ?? 0
    }

    func retryNow() { backoff.pausedUntil = .origin }

    /// Notes that the objects with these offsets have changed. The first write needs no notes, because it looks at all objects.
    func noteRewritten(_ offsets: Range<Int64>) {
        if target != nil { rewrittenOffsets.append(offsets) }
    }

    func takeReplacedPages() -> [String] {
        defer { replacedPages = [] }
        return replacedPages
    }

    /// The manifest has been deleted, or is about to be.
    func forget() {
        written = nil
        isUncertain = true
        backoff = StoreBackoff()
        nextPageCheck = .origin
        replacedPages = []
        refiller.forget()
    }

    /// Begins again if the archive or its owner epoch has changed.
    func aim(at scope: OwnedArchive.Scope, in store: OwnedArchive) {
        guard scope != target?.scope else { return }
        target = (store, scope)
        forget()
    }

    /// - Parameter isSettled: no other job is about to change the list of objects.
    func isDue(at now: Instant, isSettled: Bool) -> Bool {
        guard target != nil, !isRunning, refiller.isIdle, now >= backoff.pausedUntil, isSettled || now - lastStart >= Self.pause else {
            return false
        }
        return written?.extent != extent || isUncertain || now >= nextCheck
    }

    // MARK: - Writing

    func write(epoch: Int32, done: @escaping () -> Void) {
        guard let (store, scope) = target else { return done() }
        let now = partition.environment.clock.now
        let extent = extent
        let checksPages = now >= nextPageCheck
        let job = makeJob(store, scope, epoch: epoch, checksPages: checksPages)
        isRunning = true
        lastStart = now
        partition.replica.runOnWorker(on: partition.environment.archivingLane) { () -> JobResult in
            do {
                guard try store.confirm() == scope.ownerEpoch else { throw ObjectStoreError.notOwner("the archive has changed its owner") }
                return try job()
            } catch {
                return .failed(StorageError(ofArchive: error))
            }
        } done: { [self] result in
            isRunning = false
            guard partition.leaderEpoch == epoch, target?.scope == scope else { return done() }
            isUncertain = true
            switch result {
            case .written(let outcome): note(Written(extent: extent, scope: scope, outcome: outcome), hasCheckedPages: checksPages)
            case .replaced: break
            case .ahead: reportConflict(to: store, scope)
            case .lacks(let gaps): refiller.begin(gaps)
            case .failed(let error): backoff.failed("cannot write its manifest: \(error.cause)", in: partition)
            }
            done()
        }
    }

    /// - Returns: a function that blocks.
    private func makeJob(
        _ store: OwnedArchive, _ scope: OwnedArchive.Scope, epoch: Int32, checksPages: Bool
    ) -> @Sendable () throws -> JobResult {
        let settings = partition.settings
        let limits = partition.limits.archive
        let fences = extent.removals > 0
        // Only the job unpacks the list.
        let objects = partition.archive.segments
        let summary = PartitionManifest(
            startOffset: partition.logStart, segments: [], leaderEpoch: epoch, writtenAt: partition.environment.clock.wallTime)
        let writer = PartitionManifestWriter(
            settings.place, ownerEpoch: scope.ownerEpoch, pageObjects: limits.manifestPageObjects,
            restoredEpoch: settings.archive?.restoredEpoch, keepReplaced: limits.keepReplaced,
            corrections: partition.environment.clock.corrections)
        let stamp = ManifestFile.Stamp(rank: Int64(epoch), sequence: Int64(clamping: partition.replica.applied.rawValue))
        let rewritten = rewrittenOffsets
        rewrittenOffsets = []
        if !isUncertain, !checksPages, let outcome = written?.outcome {
            return {
                let change = try outcome.change(to: objects, of: summary, rewritten: rewritten)
                return try writer.write(change, sequence: stamp.sequence, fences: fences, to: store).map { .written($0) } ?? .replaced
            }
        }
        let logEnd = partition.highWatermark
        let hasSurveyed = refiller.hasSurveyed
        let place = settings.place
        let isCompacted = settings.compaction != nil
        let epochs = partition.log.epochs
        let copyEpochMin = settings.copyEpochMin
        return {
            var manifest = summary
            manifest.segments = try objects.objects()
            let stored = try writer.read(from: store)
            if !stored.isWritten(beforeEpoch: copyEpochMin),
                try stored.isAhead(of: manifest, stamp: stamp, logEnd: logEnd, epochs: epochs, in: store)
            {
                return .ahead
            }
            if !stored.isOwn, !hasSurveyed {
                let gaps = try ArchiveRefiller.survey(manifest.segments, of: place, ownerEpoch: scope.ownerEpoch, isCompacted, in: store)
                if !gaps.isEmpty { return .lacks(gaps) }
            }
            return .written(
                try writer.write(
                    manifest, over: stored, sequence: stamp.sequence, fences: fences, checksPages: checksPages, to: store))
        }
    }

    private func note(_ result: Written, hasCheckedPages: Bool) {
        let now = partition.environment.clock.now
        let interval = partition.limits.archive.auditInterval
        // A failed attempt may have left pages.
        if backoff.trouble != nil { ledger.requestListing() }
        backoff.succeeded()
        if hasCheckedPages { nextPageCheck = now + interval }
        let precedesDeletions = result.extent.removals != written?.extent.removals ?? 0 || !result.outcome.replaced.isEmpty
        if precedesDeletions || now >= nextCheck { nextCheck = now + (precedesDeletions ? Self.lateWriteMax : interval) }
        written = result
        isUncertain = false
        replacedPages += result.outcome.replaced
    }

    /// A deposed leader finds its successor's manifest. If this replica still leads, no leader of this cluster can have written it.
    private func reportConflict(to store: OwnedArchive, _ scope: OwnedArchive.Scope) {
        let reason = "the manifest of \(partition.name) has changes that the partition does not know"
        written = nil
        refiller.forget()
        backoff.failed(reason, at: partition.environment.clock.now)
        partition.replica.confirmLeadership { isLeading in
            if isLeading { store.noteConflict(reason, in: scope) }
        }
    }
}
