public import Environment
import RecordLog
import Replication

// The leader compacts the archive as if that were one more replica: by the same rules, and apart from the disks. Any record that a copy has lost has a newer
// one behind it, and tombstones wait for all copies, so a reader may begin in one copy and go on in another.

/// What the leader of a partition is doing to compact its archive.
struct ArchiveCompaction {
    var cleaning: ArchiveCleaning?
    var backoff = StoreBackoff()
    /// Transactions with records below it have their markers in the archive. A restore aborts others, so their records may not replace any.
    var stableOffset: Int64 = 0
    /// The next ``stableOffset``, and how far the archive must reach for it.
    var pending: (stableOffset: Int64, end: Int64) = (0, 0)
}

extension Partition {
    var mayCompactArchive: Bool { replica.featureLevel >= FeatureLevel.compactedArchive }

    public var isCleaningArchive: Bool { archiving.compaction.cleaning != nil }

    /// How urgent it is to compact the archive; nil if it is not due.
    public func archiveCleaningUrgency(at now: WallTime) -> Double? {
        guard let compaction = settings.compaction, settings.archive != nil, environment.archive != nil, leadership != nil,
            mayCompactArchive,
            environment.clock.now >= archiving.compaction.backoff.pausedUntil
        else { return nil }
        if archiveEnd >= archiving.compaction.pending.end {
            archiving.compaction.stableOffset = archiving.compaction.pending.stableOffset
            archiving.compaction.pending = (lastStableOffset, highWatermark)
        }
        var dirt = PartitionLog.Dirt()
        for segment in cleanable(compaction, at: now) {
            if segment.endOffset <= image.archive.cleanedUpTo {
                dirt.cleanBytes += segment.size
            } else {
                dirt.dirtyBytes += segment.size
                if dirt.since < 0 { dirt.since = segment.maxTimestamp }
            }
        }
        return compaction.urgency(dirt, at: now)
    }

    private func cleanable(_ compaction: CompactionSettings, at now: WallTime) -> ArraySlice<ArchivedSegment> {
        let youngest = compaction.youngest(at: now)
        return image.archive.segments.prefix { segment in
            let newest = segment.maxTimestamp >= 0 ? segment.maxTimestamp : image.arrivals.time(below: segment.endOffset) ?? -1
            return segment.endOffset <= image.archive.cleanedUpTo
                || newest < youngest && segment.endOffset <= archiving.compaction.stableOffset
        }
    }

    /// Its steps are taken by ``archive(in:done:)``, whenever no new records are to be sent.
    public func beginCleaningArchive(at now: WallTime, _ means: CompactionBudget) {
        guard let compaction = settings.compaction, let epoch = leadership?.epoch else { return }
        var rules = cleaningRules(compaction, aborted: image.transactions.aborted, at: now, means)
        rules.segmentBytes = Int64(limits.archive.objectBytesMax)
        archiving.compaction.cleaning = ArchiveCleaning(
            cleanable(compaction, at: now), of: settings.place, cleanedUpTo: image.archive.cleanedUpTo, rules, epoch: epoch, mutant: mutant)
    }

    func step(_ cleaning: ArchiveCleaning, in store: any ObjectStore, _ epoch: Int32, _ done: @escaping () -> Void) {
        let (topic, logStart, generation) = (settings.archive?.topic ?? ArchivedTopic(), logStart, archiving.nextGeneration())
        replica.offCore(on: environment.archivingLane) {
            Result { try cleaning.step(in: store, topic, logStart: logStart, generation: generation) }.mapError(
                StorageError.init(ofArchive:))
        } done: { [self] step in
            guard leadership?.epoch == epoch, !isRemoved else { return done() }
            let finish = { [self] in
                archiving.isBusy = false
                done()
            }
            guard archiving.compaction.cleaning === cleaning else { return finish() }
            switch step {
            case .success(let step): take(step, finish)
            case .failure(let error):
                noteCleaningArchive(error)
                finish()
            }
        }
    }

    private func take(_ step: ArchiveCleaning.Step, _ done: @escaping () -> Void) {
        archiving.compaction.backoff.succeeded()
        switch step {
        case .goesOn: done()
        case .replaces(let segment):
            proposeQuietly(.replaceArchived(segment)) { [self] in
                // It was not logged: the old objects are still in force, so this cleaning must not be said to have ended.
                if !image.archive.has(segment), segment.endOffset > logStart { endCleaningArchive() }
                done()
            }
        case .ended(let offset):
            endCleaningArchive()
            proposeQuietly(.noteArchiveCleaned(upTo: offset)) { [self] in
                proposeCleaned()
                done()
            }
        }
    }

    private func noteCleaningArchive(_ error: StorageError) {
        let why = "cannot compact the archived segments: \(error.cause)"
        if archiving.compaction.backoff.trouble != why { environment.log(.warning, "Raft group \(group): \(why)") }
        archiving.compaction.backoff.failed(why, at: environment.clock.now)
        if case .archiveUnavailable = error, !archiving.compaction.backoff.isAtLongest { return }
        // Other partitions wait for their turn, and the next attempt reads everything again.
        archiving.compaction.backoff.pausedUntil = environment.clock.now + limits.archive.delayMax
        endCleaningArchive()
    }

    func endCleaningArchive() { (archiving.compaction.cleaning, archiving.mustTidy) = (nil, leadership != nil) }
}
