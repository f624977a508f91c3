import Algorithms
import DequeModule
import Environment
import Raft
import RecordLog
import Replication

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
        /// The manifest must have been written at this value of ``PartitionLeadership/archiveRemovals``.
        var removal: Int
    }

    private struct Listing: Sendable {
        var strays: [ArchivedName]
        var manifestFiles: [String]
    }

    private let partition: PartitionState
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

    init(_ partition: PartitionState, manifest: ManifestUpdater) { (self.partition, self.manifest) = (partition, manifest) }

    /// The topic has disabled tiered storage, and its objects have left the replicated list.
    private var hasLeft: Bool { partition.settings.archive == nil && partition.image.archive.segments.isEmpty }

    // MARK: - Deciding

    /// Sorts out which objects have become obsolete.
    /// - Parameter isRewriting: an object may be uploaded but not logged yet, although it replaces others.
    /// - Returns: false if no other job may begin now.
    func prepare(isRewriting: Bool) -> Bool {
        guard let leadership = partition.leadership else { return false }
        if leadership.hasLeftArchive, partition.settings.archive != nil {
            // Tiered storage is enabled again, and new uploads may get the names of objects that were to be deleted.
            guard !isRunning else { return false }
            (obsolete, replaced, leadership.obsoleteObjects) = ([], ReplacedObjects(), [])
            (leadership.hasLeftArchive, leadership.mustTidyArchive) = (false, true)
            manifest.forget()
        }
        if partition.usesManifest {
            // Only the manifest tells what has to be kept.
            guard let written = manifest.written else { return true }
            guard adopt(written, leadership) else { return false }
        }
        if !isRewriting, !leadership.strayObjects.isEmpty { judgeStrays(leadership) }
        let place = partition.settings.place
        var names = release(leadership.obsoleteObjects).map { place.name(of: $0) }
        leadership.obsoleteObjects = []
        if !manifestFiles.isEmpty, manifest.isCurrent, let written = manifest.written {
            let (writer, used) = (
                PartitionManifestWriter(place, ownerEpoch: written.scope.ownerEpoch, pageObjects: 1), written.outcome.files
            )
            let unused = manifestFiles.filter {
                !used.contains($0) && writer.isOutdated($0, forLeader: leadership.epoch, keepsEarlierOwners: keepsInherited)
            }
            if !unused.isEmpty { leadership.archiveRemovals += 1 }
            (names, manifestFiles) = (names + unused, [])
        }
        obsolete += (names + manifest.replacedPages).map { Obsolete(name: $0, removal: leadership.archiveRemovals) }
        manifest.replacedPages = []
        // A deposed leader's upload can arrive after the listing, so list again now and then while the partition is in use.
        if !names.isEmpty, !isRunning, partition.environment.clock.now - listedAt >= partition.limits.archive.auditInterval {
            leadership.mustTidyArchive = true
        }
        return true
    }

    /// - Returns: false if a job of an earlier owner epoch has to end first.
    private func adopt(_ written: ManifestUpdater.Written, _ leadership: PartitionLeadership) -> Bool {
        if written.scope != scope {
            guard !isRunning else { return false }
            if scope != nil { (obsolete, replaced, manifestFiles, leadership.mustTidyArchive) = ([], ReplacedObjects(), [], true) }
            (scope, backoff) = (written.scope, StoreBackoff())
        }
        let left = written.outcome.ages.inheritanceLeft(
            of: partition.limits.archive.keepInherited, at: partition.environment.clock.wallTime)
        let keeps = left != nil && !hasLeft && partition.mutant != .inheritedObjectsDeletedAtOnce
        if keepsInherited, !keeps { leadership.mustTidyArchive = true }
        keepsInherited = keeps
        return true
    }

    /// Takes objects that have become obsolete.
    /// - Returns: those of them, and of the earlier ones, that need not be kept any longer.
    private func release(_ objects: [ArchivedName]) -> [ArchivedName] {
        guard partition.usesManifest, let outcome = manifest.written?.outcome else { return objects }
        let (now, archive, logStart) = (partition.environment.clock.now, partition.image.archive, hasLeft ? .max : partition.logStart)
        var released: [ArchivedName] = []
        for object in objects where !keepsInherited || object.epoch > outcome.ages.inheritedEpoch {
            let isAged = archive.segment(holding: object.baseOffset).map { $0.epoch < outcome.agedEpoch } ?? false
            if object.endOffset <= logStart || isAged || partition.mutant == .replacedObjectsDeletedAtOnce {
                released.append(object)
            } else {
                replaced.keep(object, until: now + partition.limits.archive.keepReplaced)
            }
        }
        return (released + replaced.release(at: now, logStart: logStart)).filter { archive.segment(holding: $0.baseOffset)?.name != $0 }
    }

    private func judgeStrays(_ leadership: PartitionLeadership) {
        let (archive, logStart) = (partition.image.archive, partition.logStart)
        var void: [ArchivedName] = []
        leadership.strayObjects = leadership.strayObjects.filter { stray in
            if archive.segment(holding: stray.baseOffset)?.name == stray { return false }
            // The first object of an archive may begin below the log start offset, and this leader may still log it.
            let mayBeFirst = archive.segments.isEmpty && stray.epoch == leadership.epoch && stray.endOffset > logStart
            guard !mayBeFirst, archive.isVoid(stray, logStart: logStart, seenBy: leadership.epoch) else { return true }
            void.append(stray)
            return false
        }
        leadership.noteObsolete(
            void.sorted { ($0.baseOffset, $0.endOffset, $0.epoch, $0.generation) < ($1.baseOffset, $1.endOffset, $1.epoch, $1.generation) })
    }

    /// The objects that the next job may delete.
    private var removable: [String] {
        let isFenced = partition.usesManifest && partition.mutant != .deletedBeforeManifest
        let written = isFenced ? manifest.written?.extent.removals ?? -1 : .max
        return obsolete.prefix(partition.limits.archive.removalsMax).prefix { $0.removal <= written }.map(\.name)
    }

    /// - Parameter isSettled: no upload or rewrite is running.
    func isDue(at now: Instant, isSettled: Bool) -> Bool {
        guard let leadership = partition.leadership, !isRunning, now >= backoff.pausedUntil else { return false }
        guard !partition.usesManifest || manifest.written != nil else { return false }
        if !removable.isEmpty { return true }
        return leadership.mustTidyArchive && (!hasLeft || isSettled && manifest.isCurrent)
    }

    // MARK: - Jobs

    func run(in owned: OwnedArchive, epoch: Int32, done: @escaping () -> Void) {
        let store = owned.base
        isRunning = true
        let finish = { [self] (failure: ObjectStoreError?) in
            isRunning = false
            if let failure, partition.leadership?.epoch == epoch {
                backoff.failed("cannot delete obsolete objects: \(failure)", in: partition)
            } else {
                backoff.succeeded()
            }
            done()
        }
        let names = removable
        let fence = RemovalFence(
            owned, ownerEpoch: partition.usesManifest ? manifest.written?.scope.ownerEpoch ?? 0 : nil, mutant: partition.mutant)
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
        let used = names.contains { $0.hasPrefix("manifest/") } ? manifest.written?.outcome.files ?? [] : []
        let wanted = names.filter { !used.contains($0) && partition.mutant != .obsoleteObjectsOnlyListed }
        partition.replica.offCore(on: partition.environment.archivingLane) { () -> [String: ObjectStoreError] in
            if let failure = fence.failure() { return Dictionary(wanted.map { ($0, failure) }) { first, _ in first } }
            return store.removeEach(wanted)
        } done: { [self] failures in
            // An object that the store refuses to delete, for example under Object Lock, must not hold up the others.
            let failed = obsolete.prefix(names.count).filter { failures[$0.name] != nil }
            obsolete.removeFirst(names.count)
            obsolete += failed
            done(failed.first.flatMap { failures[$0.name] })
        }
    }

    private func list(_ store: any ObjectStore, _ epoch: Int32, _ done: @escaping (ObjectStoreError?) -> Void) {
        let (place, archive, usesManifest) = (partition.settings.place, partition.image.archive, partition.usesManifest)
        partition.leadership?.mustTidyArchive = false
        listedAt = partition.environment.clock.now
        partition.replica.offCore(on: partition.environment.archivingLane) { () -> Result<Listing, ObjectStoreError> in
            do throws(ObjectStoreError) {
                let objects = try store.names(place.prefix).compactMap(place.parts(of:))
                let files = usesManifest ? try store.names(PartitionManifest.prefix(of: place)) : []
                return .success(Listing(strays: Self.strays(among: objects, of: archive), manifestFiles: files))
            } catch {
                return .failure(error)
            }
        } done: { [self] listing in
            guard let leadership = partition.leadership, leadership.epoch == epoch else { return done(nil) }
            switch listing {
            case .success(let listing):
                leadership.strayObjects.formUnion(listing.strays)
                manifestFiles = listing.manifestFiles
                done(nil)
            case .failure(let error):
                leadership.mustTidyArchive = true
                done(error)
            }
        }
    }

    /// The listed objects that are not logged, except those that overlap a logged object which is not listed.
    ///
    /// Such an object may be the only copy. A cluster that was recovered from a backup still has the objects in its log that were merged or
    /// compacted after the backup, and does not know the ones that replaced them.
    private static func strays(among objects: [ArchivedName], of archive: PartitionArchive) -> [ArchivedName] {
        let listed = Set(objects)
        let missing = archive.segments.filter { !listed.contains($0.name) }
        return objects.filter { object in
            let next = missing.partitioningIndex { $0.endOffset > object.baseOffset }
            let overlapsMissing = next < missing.count && missing[next].baseOffset < object.endOffset
            return !overlapsMissing && archive.segment(holding: object.baseOffset)?.name != object
        }
    }

    /// Deletes what is left of a partition that has disabled tiered storage. Its manifest is already empty.
    private func removeEverything(
        from store: any ObjectStore, _ fence: RemovalFence, _ epoch: Int32, _ done: @escaping (ObjectStoreError?) -> Void
    ) {
        let (place, files) = (partition.settings.place, (manifest.written?.outcome.files ?? []).sorted())
        partition.leadership?.hasLeftArchive = true
        partition.replica.offCore(on: partition.environment.archivingLane) { () -> ObjectStoreError? in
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
            if failure == nil, let leadership = partition.leadership, leadership.epoch == epoch {
                (leadership.mustTidyArchive, leadership.strayObjects) = (!obsolete.isEmpty, [])
            }
            done(failure)
        }
    }
}

/// The check between writing a manifest and deleting what it no longer names.
private struct RemovalFence: Sendable {
    private let owned: OwnedArchive?
    private let ownerEpoch: UInt32?

    /// - Parameter ownerEpoch: the epoch under which the manifest was written; nil if the cluster keeps none.
    init(_ owned: OwnedArchive, ownerEpoch: UInt32?, mutant: Mutant?) {
        self.owned = mutant == .ownerNotConfirmedBeforeDeleting || mutant == .deletedBeforeManifest ? nil : owned
        self.ownerEpoch = ownerEpoch
    }

    /// Blocks.
    /// - Returns: nil if objects may be deleted.
    func failure() -> ObjectStoreError? {
        guard let owned else { return nil }
        do throws(ObjectStoreError) {
            guard let ownerEpoch else {
                try owned.confirmNoOtherOwner()
                return nil
            }
            return try owned.confirmNow() == ownerEpoch ? nil : .notOwner("the archive has changed its owner")
        } catch {
            return error
        }
    }
}
