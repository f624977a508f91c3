import ArchiveFormat
import DequeModule
import Environment
import KafkaRecords
import NIOCore
import Raft
import RecordLog
import Replication
import Storage

/// Uploads a leader's committed records, several objects at a time, and logs the objects in the order of their offsets.
///
/// Only the read of an object's records shows where it ends, so the reads take turns. The requests to the store overlap.
final class ArchiveUploads {
    private final class Upload {
        enum Phase { case reading, sending, sent, logging, failed }

        var phase = Phase.reading
        var copy: LogCopy
        /// Known once the records are read, and may be sent.
        var segment: ArchivedSegment?
        let done: () -> Void

        init(_ copy: LogCopy, done: @escaping () -> Void) {
            self.copy = copy
            self.done = done
        }
    }

    private let partition: ArchiveSource
    private let ledger: ObjectLedger
    private let generations: ObjectGenerations
    /// In the order of their offsets.
    private var running = Deque<Upload>()
    /// An upload was given up. Those after it would leave a gap, so they are given up too.
    private var isBroken = false
    /// An earlier owner has used the name of an upload for other records. Objects then get a generation, which makes their names differ.
    private var avoidsNames = false
    private var flushEnd: Int64 = 0
    /// The archive of this scope has everything that the records below this offset can refer to.
    private var cleared: (end: Int64, scope: OwnedArchive.Scope?)?
    private(set) var backoff = StoreBackoff()

    init(_ partition: ArchiveSource, ledger: ObjectLedger, generations: ObjectGenerations) {
        self.partition = partition
        self.ledger = ledger
        self.generations = generations
    }

    var isIdle: Bool { running.isEmpty }

    func flush(through offset: Int64) { flushEnd = max(flushEnd, offset) }

    func retryNow() { backoff.pausedUntil = .origin }

    /// The first offset that is neither archived nor being uploaded.
    private var nextOffset: Int64 { max(partition.archiveEnd, running.last?.segment?.endOffset ?? 0) }

    // MARK: - Scheduling

    func nextJob(at now: Instant) -> PartitionArchiver.Job? {
        guard partition.uploadsRecords, partition.log.endOffset > partition.archiveEnd else {
            // No records wait, so an earlier failure no longer matters.
            backoff.succeeded()
            return nil
        }
        guard now >= backoff.pausedUntil, mayStartAnother, partition.log.endOffset > nextOffset else { return nil }
        let waiting = partition.log.byteCount(from: nextOffset)
        let objectBytes = Int64(partition.limits.archive.objectBytesMax)
        let isOverdue = isOverdue(at: now)
        guard isOverdue || waiting >= objectBytes else { return nil }
        // A small partition that has waited too long goes before a large backlog, and the longest wait goes first.
        let waited = partition.waitingSince(nextOffset).map { (now - $0).milliseconds } ?? 0
        return PartitionArchiver.Job(
            kind: .upload, urgency: isOverdue ? .max / 2 + waited : waiting, bytes: min(waiting, objectBytes))
    }

    private var mayStartAnother: Bool {
        guard let last = running.last else { return true }
        return !isBroken && backoff.trouble == nil && last.segment != nil && last.phase != .failed
    }

    private func isOverdue(at now: Instant) -> Bool {
        // A new leader cannot know how long its records have waited on other nodes, or before a restart.
        if nextOffset < max(flushEnd, partition.local.inheritedEnd) { return true }
        guard let since = partition.waitingSince(nextOffset) else { return false }
        // The records were noticed up to one interval late, the next look is one interval away, and the requests take time.
        let delay = partition.limits.archive.delayMax
        return now - since >= delay - PartitionArchiver.interval * 2 - min(delay / 20, .seconds(30))
    }

    // MARK: - Uploading

    func start(
        to store: OwnedArchive, epoch: Int32, prerequisites: @escaping PartitionArchiver.Prerequisites,
        progress: @escaping () -> Void, done: @escaping () -> Void
    ) {
        let settings = partition.settings
        let place = settings.place
        let topic = settings.archive?.topic ?? ArchivedTopic()
        let isCompacted = settings.compaction != nil || avoidsNames
        let copy = partition.log.copy(from: nextOffset, bytesMax: partition.limits.archive.objectBytesMax)
        let generation = generations.next()
        let upload = Upload(copy, done: done)
        running.append(upload)
        partition.replica.runOnWorker(on: partition.environment.archivingLane) { () -> (Result<ArchiveObject, StorageError>, LogCopy) in
            var copy = copy
            do throws(StorageError) {
                let object = try Self.object(of: &copy, place, topic, epoch, generation, isCompacted: isCompacted)
                return (.success(object), copy)
            } catch {
                return (.failure(error), copy)
            }
        } done: { [self] object, copy in
            upload.copy = copy
            switch object {
            case .success(let object) where partition.leaderEpoch == epoch:
                wait(for: prerequisites, of: object.segment, in: store.scope) { [self] obstacle in
                    guard obstacle == nil, partition.leaderEpoch == epoch else {
                        return finish(upload, with: obstacle.map { .archiveUnavailable($0) }, epoch)
                    }
                    send(object, of: upload, to: store, epoch)
                    progress()
                }
            case .success: finish(upload, with: nil, epoch)
            case .failure(let error):
                if !partition.isRemoved { partition.log.adopt(copy) }
                finish(upload, with: error, epoch)
            }
        }
    }

    /// A wait takes several round trips between nodes. It covers all committed records, so the objects of a backlog share one.
    private func wait(
        for prerequisites: PartitionArchiver.Prerequisites, of segment: ArchivedSegment, in scope: OwnedArchive.Scope?,
        done: @escaping (String?) -> Void
    ) {
        if let cleared, cleared.scope == scope, segment.endOffset <= cleared.end { return done(nil) }
        let end = partition.highWatermark
        prerequisites { [self] obstacle in
            if obstacle == nil { cleared = (end, scope) }
            done(obstacle)
        }
    }

    private func send(_ object: ArchiveObject, of upload: Upload, to store: any ObjectStore, _ epoch: Int32) {
        upload.phase = .sending
        upload.segment = object.segment
        partition.replica.runOnWorker(on: partition.environment.archivingLane) { () -> StorageError? in
            do throws(ObjectStoreError) {
                try Self.create(object, in: store)
                return nil
            } catch {
                return .archiveUnavailable("\(error)")
            }
        } done: { [self] failure in
            if failure == .archiveUnavailable("\(ObjectStoreError.exists)") { avoidsNames = true }
            finish(upload, with: failure, epoch)
        }
    }

    private func finish(_ upload: Upload, with failure: StorageError?, _ epoch: Int32) {
        upload.phase = failure == nil ? .sent : .failed
        // Several uploads fail for one cause, which counts once.
        if let failure, !isBroken, partition.leaderEpoch == epoch {
            backoff.failed(failure.cause, in: partition)
        }
        if failure != nil { isBroken = true }
        logNext(epoch)
    }

    /// Logs the first upload if it is complete, or gives it up.
    private func logNext(_ epoch: Int32) {
        while let upload = running.first, upload.phase == .sent || upload.phase == .failed {
            // A newer leader uploads the same records.
            if upload.phase == .sent, let segment = upload.segment, partition.leaderEpoch == epoch, partition.uploadsRecords,
                segment.baseOffset <= partition.archiveEnd
            {
                upload.phase = .logging
                return propose(segment, of: upload, epoch)
            }
            end(upload, epoch)
        }
    }

    private func propose(_ segment: ArchivedSegment, of upload: Upload, _ epoch: Int32) {
        let finish = { [self] in
            end(upload, epoch)
            logNext(epoch)
        }
        partition.collectAborts(crossingEndOf: segment) { [self] aborted in
            guard partition.leaderEpoch == epoch else { return finish() }
            switch aborted {
            case .success where partition.local.abortsIndexedBelow > segment.baseOffset && partition.log.hasRewritten(upload.copy):
                // After a compaction, the indexes no longer list aborted records that the object still has. It is uploaded again.
                finish()
            case .success(let aborted):
                do throws(StorageError) {
                    try partition.proposeObject(segment, aborted: aborted, done: finish)
                } catch {
                    // The leadership is being transferred, or the disk is full. Uploading the same records again at once would not help.
                    backoff.pausedUntil = partition.environment.clock.now + PartitionArchiver.interval
                    finish()
                }
            case .failure(let error):
                backoff.failed(StorageError(error).cause, in: partition)
                finish()
            }
        }
    }

    /// Removes the first upload from the list.
    private func end(_ upload: Upload, _ epoch: Int32) {
        running.removeFirst()
        if partition.leaderEpoch == epoch, let segment = upload.segment {
            if partition.has(segment) != true {
                // Even an attempt that seemed to fail may have left an object.
                ledger.noteStray(segment.name)
                if partition.settings.archive == nil { ledger.requestListing() }
                isBroken = true
            } else if !isBroken {
                backoff.succeeded()
            }
        }
        if running.isEmpty { isBroken = false }
        upload.done()
    }

    /// Blocks.
    private static func object(
        of copy: inout LogCopy, _ place: ArchivePlace, _ topic: ArchivedTopic, _ epoch: Int32, _ generation: UInt32, isCompacted: Bool
    ) throws(StorageError) -> ArchiveObject {
        do {
            let batches = try copy.read()
            // A topic that is no longer compacted still has its offset gaps.
            let hasHoles = try isCompacted || RecordBatchHeader(parsing: batches).baseOffset > copy.offset
            return try ArchiveObject(
                consume batches, of: place, topic, epoch: epoch, compacted: hasHoles ? (copy.offset, generation) : nil)
        } catch let error as RecordLogError {
            throw StorageError(error)
        } catch {
            throw .corrupt("\(error)")
        }
    }

    /// Blocks.
    private static func create(_ object: ArchiveObject, in store: any ObjectStore) throws(ObjectStoreError) {
        let name = object.label.place.name(of: object.segment)
        do throws(ObjectStoreError) {
            return try store.create(name, object.content)
        } catch {
            guard error == .exists else { throw error }
        }
        // Usually this leader uploaded the object before, and the response was lost. But another cluster may have used the name.
        guard try store.read(name) == object.content else { throw .exists }
    }
}
