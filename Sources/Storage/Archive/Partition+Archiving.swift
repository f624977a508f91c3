public import Environment
import KafkaRecords
import NIOCore
import Raft
public import RecordLog
import Replication

// The partition's leader sends what is committed to the archive, piece by piece, and logs what it has sent. Only below that may replicas drop their own copies.

/// What a topic asks of the archive.
public struct ArchiveSettings: Hashable, Sendable {
    /// Whether new records go there; what is there is read in any case (`remote.log.copy.disable`).
    public var takesRecords = true
    /// How long records stay on the nodes, too (`local.retention.ms`); nil: as long as there.
    public var localMilliseconds: Int64?
    /// How many bytes of them do (`local.retention.bytes`); nil: all.
    public var localBytes: Int64?
    /// It begins with what an earlier cluster has archived (`archive.origin`).
    public var isRestored = false
    /// For those who make it anew.
    public var topic: ArchivedTopic

    public init(
        takesRecords: Bool = true, localMilliseconds: Int64? = nil, localBytes: Int64? = nil, isRestored: Bool = false,
        topic: ArchivedTopic = ArchivedTopic()
    ) {
        (self.takesRecords, self.localMilliseconds, self.localBytes) = (takesRecords, localMilliseconds, localBytes)
        (self.isRestored, self.topic) = (isRestored, topic)
    }
}

/// How the archive of a partition stands.
public struct ArchiveReport: Hashable, Sendable {
    /// Bytes in the archive.
    public var bytes: Int64
    /// Objects there.
    public var objects: Int
    /// About how many bytes are still to be sent.
    public var waitingBytes: Int64
    /// Why the store could not be used the last time; nil: it could.
    public var trouble: String?
}

/// What the leader of a partition is doing for its archive.
struct Archiving {
    /// Something is on its way.
    var isBusy = false
    /// Since when records wait; nil: none do.
    var waitsSince: Instant?
    var backoff = StoreBackoff()
    /// The archive may hold what nobody needs.
    var mustTidy = false
    var compaction = ArchiveCompaction()
    private var generation: UInt32 = 0

    /// See ``ArchivedSegment/generation``.
    mutating func nextGeneration() -> UInt32 {
        generation += 1
        return generation
    }
}

/// When a store that has failed is asked again.
struct StoreBackoff {
    var pausedUntil = Instant.origin
    private var pause = Self.pauseMin
    /// Why it did not succeed the last time.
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

extension Partition {
    /// Where the next records for the archive begin.
    var archiveEnd: Int64 { image.archive.endOffset ?? logStart }

    /// Whether it has something in the archive, or will have.
    public var hasArchive: Bool { settings.archive != nil || !image.archive.segments.isEmpty || archiving.mustTidy }

    public var archiveReport: ArchiveReport? {
        guard hasArchive else { return nil }
        return ArchiveReport(
            bytes: image.archive.byteCount, objects: image.archive.segments.count,
            waitingBytes: settings.archive?.takesRecords ?? false ? log.byteCount(from: archiveEnd) : 0,
            trouble: environment.archive == nil ? Self.withoutArchive : archiving.backoff.trouble ?? archiving.compaction.backoff.trouble)
    }

    static let withoutArchive = "this node has no archive (tiered storage) configured: use the same archive settings as on the other nodes"

    /// How urgent it is to send something; nil if there is nothing to do now.
    public func archivingUrgency(at now: Instant) -> Int64? {
        guard leadership != nil, !isRemoved, !archiving.isBusy, now >= archiving.backoff.pausedUntil,
            replica.featureLevel >= FeatureLevel.archive
        else { return nil }
        if isToBeRestored { return .max }
        if archiving.mustTidy { return 0 }
        return bytesDue(at: now) ?? (isCleaningArchive && now >= archiving.compaction.backoff.pausedUntil ? 0 : nil)
    }

    /// How many bytes wait, if it is time to send some.
    private func bytesDue(at now: Instant) -> Int64? {
        guard settings.archive?.takesRecords ?? false, log.endOffset > archiveEnd else {
            // Nothing waits, so whatever failed is of no concern any more.
            archiving.backoff.succeeded()
            archiving.waitsSince = nil
            return nil
        }
        let since = archiving.waitsSince ?? now
        archiving.waitsSince = since
        let bytes = log.byteCount(from: archiveEnd)
        return bytes >= Int64(limits.archive.objectBytesMax) || now - since >= limits.archive.delayMax ? bytes : nil
    }

    /// Sends the next piece, goes on compacting, or removes what is of no use there.
    /// - Parameter done: called on this core when that has ended, however it did.
    public func archive(in store: any ObjectStore, done: @escaping () -> Void) {
        guard let epoch = leadership?.epoch else { return done() }
        archiving.isBusy = true
        if isToBeRestored { return restore(from: store, epoch, done) }
        if archiving.mustTidy { return tidy(store, epoch, done) }
        if let cleaning = archiving.compaction.cleaning, bytesDue(at: environment.clock.now) == nil {
            return step(cleaning, in: store, epoch, done)
        }
        let (place, topic, mutant) = (settings.place, settings.archive?.topic ?? ArchivedTopic(), mutant)
        let copy = log.copy(from: archiveEnd, bytesMax: limits.archive.objectBytesMax)
        let (generation, isCompacted) = (mayCompactArchive ? archiving.nextGeneration() : nil, settings.compaction != nil)
        replica.offCore(on: environment.archivingLane) { () -> (Result<ArchivedSegment, StorageError>, LogCopy) in
            var copy = copy
            do throws(StorageError) {
                let object = try Self.object(of: &copy, place, topic, epoch, generation, isCompacted: isCompacted)
                try Self.send(object, to: store, mutant)
                return (.success(object.segment), copy)
            } catch {
                return (.failure(error), copy)
            }
        } done: { [self] sent, copy in
            if case .failure = sent, !isRemoved { log.adopt(copy) }
            // Whoever leads now has sent the same, or will.
            guard leadership?.epoch == epoch, !isRemoved else { return done() }
            archiving.isBusy = false
            switch sent {
            case .success(let segment):
                // An attempt that seemed to fail may have left an object.
                if archiving.backoff.trouble != nil { archiving.mustTidy = true }
                archiving.backoff.succeeded()
                archiving.waitsSince = nil
                noteArchived(segment, from: copy, epoch, done)
            case .failure(let error):
                noteArchiving(error)
                done()
            }
        }
    }

    /// Logs an uploaded object.
    private func noteArchived(_ segment: ArchivedSegment, from copy: LogCopy, _ epoch: Int32, _ done: @escaping () -> Void) {
        archiving.isBusy = true
        let finish = { [self] in
            archiving.isBusy = false
            done()
        }
        abortIndexes.collect(crossingEndOf: segment) { [self] aborted in
            guard leadership?.epoch == epoch, !isRemoved else { return done() }
            switch aborted {
            case .success where image.transactions.indexedBelow > segment.baseOffset && log.hasRewritten(copy):
                // After a compaction, the indexes no longer list aborted records that the object still has. It is uploaded again.
                archiving.mustTidy = true
                finish()
            case .success(let aborted): proposeQuietly(.noteArchived(segment, aborted: aborted), done: finish)
            case .failure(let error):
                noteArchiving(StorageError(error))
                finish()
            }
        }
    }

    /// Has the partition begin with what the archive has of it.
    private func restore(from store: any ObjectStore, _ epoch: Int32, _ done: @escaping () -> Void) {
        let (place, now, mutant, level) = (settings.place, environment.clock.wallTime.milliseconds, mutant, replica.featureLevel)
        let abortedMax = level >= FeatureLevel.abortIndex ? limits.recordLog.abortedPerSegment : .max
        replica.offCore(on: environment.retrievalLane) { () -> Result<ByteBuffer, StorageError> in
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
            guard leadership?.epoch == epoch, !isRemoved else { return done() }
            switch restored {
            case .success(let partition):
                archiving.backoff.succeeded()
                proposeQuietly(.restore(partition)) { [self] in
                    // Nothing was taken before, so nothing is on its way.
                    leadership?.nextOffset = log.endOffset
                    leadership?.logStart = logStart
                    leadership?.seenByRetention = log.endOffset
                    archiving.isBusy = false
                    done()
                }
            case .failure(let error):
                archiving.isBusy = false
                noteArchiving(error)
                done()
            }
        }
    }

    private func noteArchiving(_ error: StorageError) {
        let why = error.cause
        if archiving.backoff.trouble != why { environment.log(.warning, "Raft group \(group) cannot be archived: \(why)") }
        archiving.backoff.failed(why, at: environment.clock.now)
    }

    /// Blocks.
    private static func object(
        of copy: inout LogCopy, _ place: ArchivePlace, _ topic: ArchivedTopic, _ epoch: Int32, _ generation: UInt32?, isCompacted: Bool
    ) throws(StorageError) -> ArchiveObject {
        do {
            let batches = try copy.read()
            // A topic that is compacted no more still has its holes.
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
            // This leader has sent it before, and the answer was lost.
            guard error == .exists || mutant == .unsentCountsAsArchived else { throw .archiveUnavailable("\(error)") }
        }
    }

    // MARK: - What is of no use any more

    /// Removes objects: what was deleted or replaced, and what leaders sent that were deposed before they could log it.
    private func tidy(_ store: any ObjectStore, _ epoch: Int32, _ done: @escaping () -> Void) {
        let (place, archive, logStart) = (settings.place, image.archive, logStart)
        let hasLeft = settings.archive == nil && archive.segments.isEmpty
        archiving.mustTidy = false
        replica.offCore(on: environment.archivingLane) { () -> ObjectStoreError? in
            // Compaction leaves them anywhere, retention only at the beginning.
            Self.remove(place, from: store, toTheEnd: archive.segments.contains { $0.generation > 0 }) { object in
                hasLeft && object.epoch <= epoch || archive.isVoid(object, logStart: logStart, seenBy: epoch)
            }
        } done: { [self] failure in
            guard leadership?.epoch == epoch, !isRemoved else { return done() }
            archiving.isBusy = false
            if let failure {
                archiving.mustTidy = true
                noteArchiving(.archiveUnavailable("\(failure)"))
            } else {
                archiving.backoff.succeeded()
            }
            done()
        }
    }

    /// Removes objects of a partition as long as a whole page of them can go, or `toTheEnd`. Blocks.
    /// - Returns: why not all were removed.
    public static func remove(
        _ place: ArchivePlace, from store: any ObjectStore, toTheEnd: Bool = false, where isVoid: (ArchivedName) -> Bool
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
