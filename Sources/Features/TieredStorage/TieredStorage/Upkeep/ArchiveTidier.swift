import Algorithms
import ArchiveFormat
import DequeModule
import Environment
import Raft
import Replication
import Storage

/// Deletes the objects that a partition no longer needs. Runs on the leader, with a backoff of its own, so uploads go on if it fails.
///
/// Replay names the objects that are deleted or replaced. A listing finds the *strays*: objects that a leader uploaded but never logged, or
/// did not get to delete. An object is deleted only after the manifest has been written without it, and the store has then confirmed that
/// the cluster still owns the archive. A cluster that takes over therefore finds every object that the manifest names.
///
/// Two kinds of objects wait first: those that were inherited from an earlier owner (`ObjectAges`), and ``ReplacedObjects``.
final class ArchiveTidier {
    private struct Obsolete {
        var name: String
        /// The manifest must have been written at this value of ``ObjectLedger/removals``.
        var removal: Int
        var hasFailed = false
    }

    private struct Listing: Sendable {
        /// The strays below the log start offset. A leader that fails during a mass expiry leaves many.
        var deleted: [ArchivedName]
        var strays: [ArchivedName]
        var manifestFiles: [String]
    }

    private let partition: ArchiveSource
    private let ledger: ObjectLedger
    private let manifest: ManifestUpdater
    private var obsolete = Deque<Obsolete>()
    /// Listed files of the manifest, which may or may not be in use.
    private var manifestFiles: [String] = []
    private var replaced = ReplacedObjects()
    /// The owner epoch under which the objects were found to be obsolete.
    private var scope: OwnedArchive.Scope?
    /// Inherited objects are being kept. A listing finds them again afterwards.
    private var keepsInherited = false
    private var isRunning = false
    private var listedAt = Instant.origin
    private(set) var backoff = StoreBackoff()

    init(_ partition: ArchiveSource, ledger: ObjectLedger, manifest: ManifestUpdater) {
        self.partition = partition
        self.ledger = ledger
        self.manifest = manifest
    }

    /// The topic has disabled tiered storage, and its objects have left the replicated list.
    private var hasLeft: Bool { partition.settings.archive == nil && partition.archive.segments.isEmpty }

    // MARK: - Deciding

    /// Sorts out which objects have become obsolete.
    /// - Parameter isRewriting: an object may be uploaded but not logged yet, although it replaces others.
    /// - Returns: false if no other job may begin now.
    func prepare(epoch: Int32, isRewriting: Bool) -> Bool {
        guard reenterIfEnabled() else { return false }
        // Only the manifest tells what has to be kept.
        guard let written = manifest.written else { return true }
        guard adopt(written) else { return false }
        collectObsolete(epoch: epoch, isRewriting: isRewriting)
        return true
    }

    /// Cancels all deletions if tiered storage is enabled again, because new uploads may get the same names.
    /// - Returns: false if a running job has to end first.
    private func reenterIfEnabled() -> Bool {
        guard ledger.hasLeftArchive, partition.settings.archive != nil else { return true }
        guard !isRunning else { return false }
        obsolete = []
        replaced = ReplacedObjects()
        ledger.reenterArchive()
        manifest.forget()
        return true
    }

    /// Queues the objects and the manifest's files that need not be kept any longer.
    private func collectObsolete(epoch: Int32, isRewriting: Bool) {
        if !isRewriting { partition.lookUp { try ledger.judgeStrays(by: $0, logStart: partition.logStart, leaderEpoch: epoch) } }
        // Objects that the store refuses to delete must not hold up the backlog.
        if obsolete.count < ledger.deletedPerTurn || obsolete.last?.hasFailed == true { ledger.advanceBacklog() }
        let place = partition.settings.place
        let released = partition.lookUp { try release(ledger.takeObsolete(), from: $0) }
        if released == nil { ledger.requestListing() }
        var names = (released ?? []).map { place.name(of: $0) }
        if !manifestFiles.isEmpty, manifest.isCurrent, let written = manifest.written {
            let writer = PartitionManifestWriter(place, ownerEpoch: written.scope.ownerEpoch, pageObjects: 1)
            let unused = manifestFiles.filter {
                !written.outcome.uses($0) && writer.isOutdated($0, forLeader: epoch, keepsEarlierOwners: keepsInherited)
            }
            if !unused.isEmpty { ledger.noteObsoleteManifestFiles() }
            names = names + unused
            manifestFiles = []
        }
        obsolete += (names + manifest.takeReplacedPages()).map { Obsolete(name: $0, removal: ledger.removals) }
        // A deposed leader's upload can arrive after the listing, so list again now and then while the partition is in use.
        if !names.isEmpty, !isRunning, partition.environment.clock.now - listedAt >= partition.limits.archive.auditInterval {
            ledger.requestListing()
        }
    }

    /// - Returns: false if a job of an earlier owner epoch has to end first.
    private func adopt(_ written: ManifestUpdater.Written) -> Bool {
        if written.scope != scope {
            guard !isRunning else { return false }
            if scope != nil {
                obsolete = []
                replaced = ReplacedObjects()
                manifestFiles = []
                ledger.requestListing()
            }
            scope = written.scope
            backoff = StoreBackoff()
        }
        let left = written.outcome.ages.inheritanceLeft(
            of: partition.limits.archive.keepInherited, at: partition.environment.clock.expiryTime, partition.environment.clock.corrections)
        let keeps = left != nil && !hasLeft
        if keepsInherited, !keeps { ledger.requestListing() }
        keepsInherited = keeps
        return true
    }

    /// Takes objects that have become obsolete.
    /// - Returns: those of them, and of the earlier ones, that need not be kept any longer.
    private func release(_ objects: [ArchivedName], from archive: PartitionArchive) throws -> [ArchivedName] {
        guard let outcome = manifest.written?.outcome else { return objects }
        let now = partition.environment.clock.now
        let logStart = hasLeft ? .max : partition.logStart
        var released: [ArchivedName] = []
        for object in objects where !keepsInherited || object.epoch > outcome.ages.inheritedEpoch {
            let isAged = try archive.segment(holding: object.baseOffset).map { $0.epoch < outcome.agedEpoch } ?? false
            if object.endOffset <= logStart || isAged {
                released.append(object)
            } else {
                replaced.keep(object, until: now + partition.limits.archive.keepReplaced)
            }
        }
        released += replaced.release(at: now, logStart: logStart)
        return try released.filter { try archive.segment(holding: $0.baseOffset)?.name != $0 }
    }

    /// The objects that the next job may delete.
    private func removable(through removal: Int) -> [String] {
        obsolete.prefix(partition.limits.archive.removalsMax).prefix { $0.removal <= removal }.map(\.name)
    }

    /// - Parameters:
    ///   - removal: see ``RemovalFence/removal``.
    ///   - isSettled: no upload or rewrite is running, and the manifest is current.
    func isDue(at now: Instant, through removal: Int, isSettled: Bool) -> Bool {
        guard !isRunning, now >= backoff.pausedUntil else { return false }
        return !removable(through: removal).isEmpty || ledger.needsListing && (!hasLeft || isSettled)
    }

    // MARK: - Jobs

    func run(in store: any ObjectStore, _ fence: RemovalFence, epoch: Int32, done: @escaping () -> Void) {
        isRunning = true
        let finish = { [self] (failure: (any Error)?) in
            isRunning = false
            if let failure, partition.leaderEpoch == epoch {
                backoff.failed("cannot delete obsolete objects: \(failure)", in: partition)
            } else {
                backoff.succeeded()
            }
            done()
        }
        let names = removable(through: fence.removal)
        if !names.isEmpty {
            remove(names, from: store, fence, finish)
        } else if hasLeft {
            removeEverything(from: store, fence, epoch, finish)
        } else {
            list(store, epoch, finish)
        }
    }

    private func remove(
        _ names: [String], from store: any ObjectStore, _ fence: RemovalFence, _ done: @escaping (ObjectStoreError?) -> Void
    ) {
        // A page may have been written again under the same name.
        let wanted = names.filter { !$0.hasPrefix("manifest/") || manifest.written?.outcome.uses($0) != true }
        partition.replica.runOnWorker(on: partition.environment.archivingLane) { () -> [String: ObjectStoreError] in
            if let failure = fence.failure() { return Dictionary(wanted.map { ($0, failure) }) { first, _ in first } }
            return store.removeEach(wanted)
        } done: { [self] failures in
            // An object that the store refuses to delete, for example under Object Lock, must not hold up the others.
            let failed = obsolete.prefix(names.count).filter { failures[$0.name] != nil }
            obsolete.removeFirst(names.count)
            obsolete += failed.map { Obsolete(name: $0.name, removal: $0.removal, hasFailed: true) }
            done(failed.first.flatMap { failures[$0.name] })
        }
    }

    private func list(_ store: any ObjectStore, _ epoch: Int32, _ done: @escaping ((any Error)?) -> Void) {
        let place = partition.settings.place
        let archive = partition.archive
        let logStart = partition.logStart
        let outcome = manifest.written?.outcome
        ledger.beginListing()
        listedAt = partition.environment.clock.now
        partition.replica.runOnWorker(on: partition.environment.archivingLane) { () -> Result<Listing, any Error> in
            do {
                let objects = try store.names(place.prefix).compactMap(place.parts(of:))
                let files = outcome != nil ? try store.names(PartitionManifest.prefix(of: place)) : []
                let (kept, deleted) = Self.strays(among: objects, of: try archive.segments.objects()).partitioned {
                    $0.endOffset <= logStart
                }
                // The manifest reports a page that it stops using.
                return .success(Listing(deleted: deleted, strays: kept, manifestFiles: files.filter { outcome?.uses($0) != true }))
            } catch {
                return .failure(error)
            }
        } done: { [self] listing in
            guard partition.leaderEpoch == epoch else { return done(nil) }
            switch listing {
            case .success(let listing):
                var deleted = listing.deleted[...]
                ledger.noteDeleted { count in
                    defer { deleted = deleted.dropFirst(count) }
                    return Array(deleted.prefix(count))
                }
                for stray in listing.strays { ledger.noteStray(stray) }
                manifestFiles = listing.manifestFiles
                done(nil)
            case .failure(let error):
                ledger.requestListing()
                done(error)
            }
        }
    }

    /// The listed objects that are not logged, except those that overlap a logged object which is not listed.
    ///
    /// Such an object may be the only copy. A cluster that was recovered from a backup still has the objects in its log that were merged or
    /// compacted after the backup, and does not know the ones that replaced them.
    private static func strays(among objects: [ArchivedName], of segments: [ArchivedSegment]) -> [ArchivedName] {
        let listed = Set(objects)
        let logged = Set(segments.lazy.map(\.name))
        let missing = segments.filter { !listed.contains($0.name) }
        return objects.filter { object in
            let next = missing.partitioningIndex { $0.endOffset > object.baseOffset }
            let overlapsMissing = next < missing.count && missing[next].baseOffset < object.endOffset
            return !overlapsMissing && !logged.contains(object)
        }
    }

    /// Deletes what is left of a partition that has disabled tiered storage. Its manifest is already empty.
    private func removeEverything(
        from store: any ObjectStore, _ fence: RemovalFence, _ epoch: Int32, _ done: @escaping (ObjectStoreError?) -> Void
    ) {
        let place = partition.settings.place
        let files = (manifest.written?.outcome.files ?? []).sorted()
        ledger.leaveArchive()
        partition.replica.runOnWorker(on: partition.environment.archivingLane) { () -> ObjectStoreError? in
            do throws(ObjectStoreError) {
                let objects = try store.names(place.prefix).filter { name in place.parts(of: name).map { $0.epoch <= epoch } ?? false }
                let pages = try store.names(PartitionManifest.prefix(of: place)).filter { !files.contains($0) }
                if let failure = fence.failure() { return failure }
                for names in [objects, pages, files] { try store.removeAll(names) }
                return nil
            } catch {
                return error
            }
        } done: { [self] failure in
            if failure == nil, partition.leaderEpoch == epoch {
                ledger.noteEmptied()
                if !obsolete.isEmpty { ledger.requestListing() }
            }
            done(failure)
        }
    }
}

/// The check between writing a manifest and deleting what it no longer names.
struct RemovalFence: Sendable {
    /// The value of ``ObjectLedger/removals`` up to which obsolete objects may be deleted.
    let removal: Int
    /// Asks the store, and returns nil if objects may be deleted. Blocks.
    let failure: @Sendable () -> ObjectStoreError?

    /// Passes as long as the archive has the owner under which the manifest was written.
    static func after(_ written: ManifestUpdater.Written, in store: OwnedArchive) -> RemovalFence {
        RemovalFence(removal: written.extent.removals) { [ownerEpoch = written.scope.ownerEpoch] in
            do throws(ObjectStoreError) {
                return try store.confirmNow() == ownerEpoch ? nil : .notOwner("the archive has changed its owner")
            } catch {
                return error
            }
        }
    }
}
