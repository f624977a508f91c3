package import Environment
import KafkaRecords
import NIOCore
import Raft
package import RecordLog
import Replication

/// A topic's tiered storage settings.
package struct ArchiveSettings: Hashable, Sendable {
    /// Whether new records are uploaded (the inverse of `remote.log.copy.disable`). Archived records are readable either way.
    package var takesRecords = true
    /// How long records also stay on the nodes' disks (`local.retention.ms`); nil for as long as in the archive.
    package var localMilliseconds: Int64?
    /// How many bytes of records also stay on the nodes' disks (`local.retention.bytes`); nil for no limit.
    package var localBytes: Int64?
    /// Whether the topic begins with the records that an earlier cluster archived (`archive.origin`).
    package var isRestored = false
    /// The objects belong to another topic, and this one only reads them.
    package var isReadOnly = false
    /// Whether a restored partition begins after its last missing object. Otherwise it waits until the object is back.
    package var skipsGaps = false
    /// By partition: its end offset at the recovery point that it is restored to. Without one, it is restored whole.
    package var recoveryEnds: [Int64?] = []
    /// Stored with the objects, so that a restore can recreate the topic.
    package var topic: ArchivedTopic

    package init(
        takesRecords: Bool = true, localMilliseconds: Int64? = nil, localBytes: Int64? = nil, isRestored: Bool = false,
        topic: ArchivedTopic = ArchivedTopic()
    ) {
        (self.takesRecords, self.localMilliseconds, self.localBytes) = (takesRecords, localMilliseconds, localBytes)
        (self.isRestored, self.topic) = (isRestored, topic)
    }
}

/// The status of a partition's archive.
package struct ArchiveReport: Hashable, Sendable {
    /// Bytes in the archive.
    package var bytes: Int64
    /// The number of objects in the archive.
    package var objects: Int
    /// The approximate number of bytes that are waiting for upload.
    package var waitingBytes: Int64
    /// Why the last use of the object store failed; nil if it succeeded.
    package var trouble: String?
}

/// Exponential backoff for retries after the object store has failed.
struct StoreBackoff {
    var pausedUntil = Instant.origin
    private var pause = Self.pauseMin
    /// Why the last attempt failed; nil if it succeeded.
    private(set) var trouble: String?

    private static let pauseMin: Duration = .seconds(1)
    private static let pauseMax: Duration = .seconds(60)

    var isAtLongest: Bool { pause == Self.pauseMax }

    mutating func failed(_ why: String, at now: Instant) {
        trouble = why
        pausedUntil = now + pause
        pause = min(pause * 2, Self.pauseMax)
    }

    mutating func succeeded() { (trouble, pause) = (nil, Self.pauseMin) }
}

/// Runs a leader's jobs on the object store, one at a time: restoring, uploading committed records, compacting, and removing unneeded
/// objects.
///
/// Its state is valid for one leadership. ``Partition`` replaces the archiver when the role changes, so a late callback changes only the
/// old one.
package final class PartitionArchiver {
    private let partition: PartitionState
    private let aborts: AbortIndexer
    package let compactor: ArchiveCompactor
    /// A job is running.
    private var isBusy = false
    /// Since when records have been waiting for an upload; nil if none are.
    private var waitsSince: Instant?
    private var backoff = StoreBackoff()
    private var generation: UInt32 = 0

    static let withoutArchive = "this node has no archive (tiered storage) configured: use the same archive settings as on the other nodes"

    init(_ partition: PartitionState, aborts: AbortIndexer) {
        (self.partition, self.aborts) = (partition, aborts)
        compactor = ArchiveCompactor(partition)
    }

    private var takesRecords: Bool { partition.settings.archive?.takesRecords ?? false }

    var report: ArchiveReport {
        ArchiveReport(
            bytes: partition.image.archive.byteCount, objects: partition.image.archive.segments.count,
            waitingBytes: takesRecords ? partition.log.byteCount(from: partition.archiveEnd) : 0,
            trouble: partition.environment.archive == nil ? Self.withoutArchive : backoff.trouble ?? compactor.backoff.trouble)
    }

    // MARK: - Scheduling

    /// How urgent the next job is; nil if none is due.
    package func urgency(at now: Instant) -> Int64? {
        guard let leadership = partition.leadership, !isBusy, now >= backoff.pausedUntil,
            partition.replica.featureLevel >= FeatureLevel.archive
        else { return nil }
        if partition.isToBeRestored { return .max }
        if leadership.mustTidyArchive { return 0 }
        return bytesDue(at: now) ?? (compactor.isRunning && now >= compactor.backoff.pausedUntil ? 0 : nil)
    }

    /// The number of bytes that wait for an upload; nil if no upload is due.
    private func bytesDue(at now: Instant) -> Int64? {
        guard takesRecords, partition.log.endOffset > partition.archiveEnd else {
            // No records wait, so an earlier failure no longer matters.
            backoff.succeeded()
            waitsSince = nil
            return nil
        }
        let since = waitsSince ?? now
        waitsSince = since
        let (bytes, limits) = (partition.log.byteCount(from: partition.archiveEnd), partition.limits.archive)
        return bytes >= Int64(limits.objectBytesMax) || now - since >= limits.delayMax ? bytes : nil
    }

    /// Runs the most urgent job.
    /// - Parameter done: called on this core when the job has succeeded or failed.
    package func runNextJob(in store: any ObjectStore, done: @escaping () -> Void) {
        guard let leadership = partition.leadership else { return done() }
        isBusy = true
        let finish = { [self] in
            isBusy = false
            done()
        }
        if partition.isToBeRestored {
            restore(from: store, leadership.epoch, finish)
        } else if leadership.mustTidyArchive {
            tidy(store, leadership.epoch, finish)
        } else if compactor.isRunning, bytesDue(at: partition.environment.clock.now) == nil {
            compactor.runStep(in: store, epoch: leadership.epoch, generation: nextGeneration(), done: finish)
        } else {
            upload(to: store, leadership.epoch, finish)
        }
    }

    /// See ``ArchivedSegment/generation``.
    private func nextGeneration() -> UInt32 {
        generation += 1
        return generation
    }

    private func noteFailure(_ error: StorageError) {
        let why = error.cause
        if backoff.trouble != why { partition.environment.log(.warning, "Raft group \(partition.group) cannot be archived: \(why)") }
        backoff.failed(why, at: partition.environment.clock.now)
    }

    // MARK: - Uploading

    private func upload(to store: any ObjectStore, _ epoch: Int32, _ done: @escaping () -> Void) {
        let (settings, mutant) = (partition.settings, partition.mutant)
        let (place, topic, isCompacted) = (settings.place, settings.archive?.topic ?? ArchivedTopic(), settings.compaction != nil)
        let copy = partition.log.copy(from: partition.archiveEnd, bytesMax: partition.limits.archive.objectBytesMax)
        let generation = partition.replica.featureLevel >= FeatureLevel.compactedArchive ? nextGeneration() : nil
        partition.replica.offCore(on: partition.environment.archivingLane) { () -> (Result<ArchivedSegment, StorageError>, LogCopy) in
            var copy = copy
            do throws(StorageError) {
                let object = try Self.object(of: &copy, place, topic, epoch, generation, isCompacted: isCompacted)
                try Self.send(object, to: store, mutant)
                return (.success(object.segment), copy)
            } catch {
                return (.failure(error), copy)
            }
        } done: { [self] sent, copy in
            if case .failure = sent, !partition.isRemoved { partition.log.adopt(copy) }
            // A newer leader uploads the same records.
            guard let leadership = partition.leadership, leadership.epoch == epoch else { return done() }
            switch sent {
            case .success(let segment):
                // An attempt that seemed to fail may have left an object.
                if backoff.trouble != nil { leadership.mustTidyArchive = true }
                backoff.succeeded()
                waitsSince = nil
                proposeUploaded(segment, from: copy, epoch, done)
            case .failure(let error):
                noteFailure(error)
                done()
            }
        }
    }

    private func proposeUploaded(_ segment: ArchivedSegment, from copy: LogCopy, _ epoch: Int32, _ done: @escaping () -> Void) {
        aborts.collect(crossingEndOf: segment) { [self] aborted in
            guard let leadership = partition.leadership, leadership.epoch == epoch else { return done() }
            switch aborted {
            case .success where partition.image.transactions.indexedBelow > segment.baseOffset && partition.log.hasRewritten(copy):
                // After a compaction, the indexes no longer list aborted records that the object still has. It is uploaded again.
                leadership.mustTidyArchive = true
                done()
            case .success(let aborted): partition.proposeQuietly(ArchivingCommand.noteArchived(segment, aborted: aborted), done: done)
            case .failure(let error):
                noteFailure(StorageError(error))
                done()
            }
        }
    }

    /// Blocks.
    private static func object(
        of copy: inout LogCopy, _ place: ArchivePlace, _ topic: ArchivedTopic, _ epoch: Int32, _ generation: UInt32?, isCompacted: Bool
    ) throws(StorageError) -> ArchiveObject {
        do {
            let batches = try copy.read()
            // A topic that is no longer compacted still has its offset gaps.
            let hasHoles = try isCompacted || RecordBatchHeader(parsing: batches).baseOffset > copy.offset
            return try ArchiveObject(
                consume batches, of: place, topic, epoch: epoch, compacted: hasHoles ? generation.map { (copy.offset, $0) } : nil)
        } catch let error as RecordLogError {
            throw StorageError(error)
        } catch {
            throw .corrupt("\(error)")
        }
    }

    /// Blocks.
    private static func send(_ object: ArchiveObject, to store: any ObjectStore, _ mutant: Mutant?) throws(StorageError) {
        do throws(ObjectStoreError) {
            try store.create(object.label.place.name(of: object.segment), object.content)
        } catch {
            // The object exists if this leader uploaded it before and the response was lost.
            guard error == .exists || mutant == .unsentCountsAsArchived else { throw .archiveUnavailable("\(error)") }
        }
    }

    // MARK: - Restoring

    /// Scans what an earlier cluster archived, and proposes that the partition begins with it.
    private func restore(from store: any ObjectStore, _ epoch: Int32, _ done: @escaping () -> Void) {
        let (place, now) = (partition.settings.place, partition.environment.clock.wallTime.milliseconds)
        let (mutant, level) = (partition.mutant, partition.replica.featureLevel)
        let abortedMax = level >= FeatureLevel.abortIndex ? partition.limits.recordLog.abortedPerSegment : .max
        partition.replica.offCore(on: partition.environment.retrievalLane) { () -> Result<ByteBuffer, StorageError> in
            do throws(StorageError) {
                let restored = try RestoredPartition(place, in: store, epoch: epoch, at: now, abortedMax: abortedMax, mutant: mutant)
                let needed = restored.snapshot.image.featureLevel
                guard needed <= level else {
                    throw .archiveUnavailable("the archived objects need feature level \(needed), but the cluster is at level \(level)")
                }
                return .success(restored.encoded)
            } catch {
                return .failure(error)
            }
        } done: { [self] restored in
            guard partition.leadership?.epoch == epoch else { return done() }
            switch restored {
            case .success(let encoded):
                backoff.succeeded()
                partition.proposeQuietly(ArchivingCommand.restore(encoded)) { [self] in
                    // The partition has accepted no records yet, so none are in flight.
                    partition.leadership?.nextOffset = partition.log.endOffset
                    partition.leadership?.seenByRetention = partition.log.endOffset
                    done()
                }
            case .failure(let error):
                noteFailure(error)
                done()
            }
        }
    }

    // MARK: - Removing objects

    /// Removes the objects that are deleted or replaced, and those that a deposed leader uploaded but could not log.
    private func tidy(_ store: any ObjectStore, _ epoch: Int32, _ done: @escaping () -> Void) {
        let (place, archive, logStart) = (partition.settings.place, partition.image.archive, partition.logStart)
        let hasLeft = partition.settings.archive == nil && archive.segments.isEmpty
        partition.leadership?.mustTidyArchive = false
        partition.replica.offCore(on: partition.environment.archivingLane) { () -> ObjectStoreError? in
            // Compaction leaves unneeded objects anywhere, retention only at the beginning.
            Self.removeObjects(of: place, from: store, toTheEnd: archive.segments.contains { $0.generation > 0 }) { object in
                hasLeft && object.epoch <= epoch || archive.isVoid(object, logStart: logStart, seenBy: epoch)
            }
        } done: { [self] failure in
            guard let leadership = partition.leadership, leadership.epoch == epoch else { return done() }
            if let failure {
                leadership.mustTidyArchive = true
                noteFailure(.archiveUnavailable("\(failure)"))
            } else {
                backoff.succeeded()
            }
            done()
        }
    }

    /// Removes the selected objects of a partition. Unless `toTheEnd` is set, it stops after the first page of the listing that keeps an
    /// object. Blocks.
    /// - Returns: the error that stopped it.
    package static func removeObjects(
        of place: ArchivePlace, from store: any ObjectStore, toTheEnd: Bool = false, where isVoid: (ArchivedName) -> Bool
    ) -> ObjectStoreError? {
        do throws(ObjectStoreError) {
            var last: String?
            while true {
                let names = try store.list(place.prefix, after: last)
                let void = names.filter { place.parts(of: $0).map(isVoid) ?? false }
                for name in void { try store.remove(name) }
                guard let end = names.last, toTheEnd || void.count == names.count else { return nil }
                last = end
            }
        } catch {
            return error
        }
    }
}
