import Environment
import Raft
import RecordLog
import Replication

/// Keeps a partition's manifest in the store equal to the replicated list of its objects. Runs on the leader.
final class ManifestUpdater {
    /// Changes whenever the manifest has to.
    struct Extent: Equatable, Sendable {
        var start: Int64
        var end: Int64
        /// See ``PartitionLeadership/archiveRemovals``.
        var removals: Int
    }

    /// What the store is known to have.
    struct Written: Sendable {
        var extent: Extent
        var archiveID: String
        var ownerEpoch: UInt32
        var files: Set<String>
    }

    private let partition: PartitionState
    private(set) var written: Written?
    private(set) var isRunning = false
    private(set) var backoff = StoreBackoff()
    private var lastStart = Instant.origin
    /// When to compare the stored manifest with the partition although nothing has changed.
    private var nextCheck = Instant.origin
    private var nextPageCheck = Instant.origin
    /// Pages that the manifest no longer uses. ``ArchiveTidier`` takes them.
    var replacedPages: [String] = []

    /// The least time between two writes while more changes are on their way.
    private static let pause: Duration = .seconds(1)

    /// How long after a deletion the manifest is read again. Requests that had timed out may have replaced both copies with older ones.
    private static let lateWriteMax: Duration = .seconds(60)

    init(_ partition: PartitionState) { self.partition = partition }

    private var extent: Extent {
        Extent(start: partition.logStart, end: partition.archiveEnd, removals: partition.leadership?.archiveRemovals ?? 0)
    }

    var isCurrent: Bool { !partition.usesManifest || written?.extent == extent && !isRunning }

    /// The bytes of the objects that the manifest in the store may lack. A restore would not find them.
    var unlistedBytes: Int64 {
        guard partition.isLeading, partition.usesManifest else { return 0 }
        let segments = partition.image.archive.segments
        guard let end = written?.extent.end else { return segments.last?.size ?? 0 }
        return segments.reversed().prefix { $0.endOffset > end }.reduce(0) { $0 + $1.size }
    }

    func retryNow() { backoff.pausedUntil = .origin }

    /// The manifest has been deleted, or is about to be.
    func forget() { (written, backoff) = (nil, StoreBackoff()) }

    /// - Parameter isSettled: no other job is about to change the list of objects.
    func isDue(at now: Instant, _ access: ArchiveAccess, isSettled: Bool) -> Bool {
        guard partition.usesManifest, !isRunning, now >= backoff.pausedUntil, isSettled || now - lastStart >= Self.pause else {
            return false
        }
        return written?.extent != extent || written?.ownerEpoch != access.ownerEpoch || written?.archiveID != access.archiveID
            || now >= nextCheck
    }

    func write(_ access: ArchiveAccess, epoch: Int32, done: @escaping () -> Void) {
        let (store, archiveID) = (access.store, access.archiveID)
        let (clock, extent, place) = (partition.environment.clock, extent, partition.settings.place)
        let manifest = PartitionManifest(
            startOffset: extent.start, segments: partition.image.archive.segments, leaderEpoch: epoch, writtenAt: clock.wallTime)
        let (sequence, pageObjects) = (Int64(clamping: partition.replica.applied.rawValue), partition.limits.archive.manifestPageObjects)
        let checksPages = (written?.archiveID != archiveID || clock.now >= nextPageCheck) && partition.mutant != .lostManifestPageKept
        (isRunning, lastStart) = (true, clock.now)
        partition.replica.offCore(on: partition.environment.archivingLane) { () -> Result<(Written, [String]), StorageError> in
            do {
                let ownerEpoch = try store.confirm()
                let outcome = try PartitionManifestWriter(place, ownerEpoch: ownerEpoch, pageObjects: pageObjects)
                    .write(manifest, sequence: sequence, fences: extent.removals > 0, checksPages: checksPages, to: store)
                let written = Written(extent: extent, archiveID: archiveID, ownerEpoch: ownerEpoch, files: outcome.files)
                return .success((written, outcome.replaced))
            } catch {
                return .failure(StorageError(ofArchive: error))
            }
        } done: { [self] result in
            isRunning = false
            guard let leadership = partition.leadership, leadership.epoch == epoch else { return done() }
            switch result {
            case .success(let (now, replaced)):
                // A failed attempt may have left pages, and an earlier owner its whole manifest.
                if backoff.trouble != nil || written.map({ $0.ownerEpoch != now.ownerEpoch }) ?? false { leadership.mustTidyArchive = true }
                backoff.succeeded()
                if checksPages || written == nil { nextPageCheck = clock.now + partition.limits.archive.auditInterval }
                let precedesDeletions = now.extent.removals != written?.extent.removals ?? 0 || !replaced.isEmpty
                if precedesDeletions || clock.now >= nextCheck {
                    nextCheck = clock.now + (precedesDeletions ? Self.lateWriteMax : partition.limits.archive.auditInterval)
                }
                written = now
                replacedPages += replaced
            case .failure(let error): backoff.failed("cannot write its manifest: \(error.cause)", in: partition)
            }
            done()
        }
    }
}
