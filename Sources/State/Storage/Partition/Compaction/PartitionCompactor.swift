package import Environment
package import RecordLog
import Replication

/// A topic's compaction settings.
package struct CompactionSettings: Hashable, Sendable {
    /// The fraction of the log that must be dirty before it is compacted (`min.cleanable.dirty.ratio`).
    package var dirtyRatioMin: Double
    /// The minimum time in milliseconds that a record stays uncompacted (`min.compaction.lag.ms`).
    package var lagMin: Int64
    /// The time in milliseconds after which a dirty record triggers compaction, whatever the dirty ratio (`max.compaction.lag.ms`).
    package var lagMax: Int64
    /// How long tombstones are retained, in milliseconds (`delete.retention.ms`).
    package var tombstones: Int64

    package init(dirtyRatioMin: Double, lagMin: Int64, lagMax: Int64, tombstones: Int64) {
        self.dirtyRatioMin = dirtyRatioMin
        self.lagMin = lagMin
        self.lagMax = lagMax
        self.tombstones = tombstones
    }

    /// Records with this timestamp or a later one are too recent to compact.
    package func youngest(at now: WallTime) -> Int64 {
        let (time, overflow) = lagMin > 0 ? now.milliseconds.subtractingReportingOverflow(lagMin) : (.max, false)
        return overflow ? .min : time
    }

    /// How urgent a compaction is; nil if none is due.
    package func urgency(_ dirt: PartitionLog.Dirt, at now: WallTime) -> Double? {
        if dirt.since >= 0, now.milliseconds - dirt.since > lagMax { return 1 + dirt.ratio }
        return dirt.ratio > dirtyRatioMin ? dirt.ratio : nil
    }
}

/// A replica's compaction statistics since the node started.
package struct CleaningTally: Hashable, Sendable {
    /// When a compaction last succeeded; nil if none has.
    package var last: WallTime?
    /// The total number of bytes that compaction has removed.
    package var savedBytes: Int64 = 0
    /// Why the last compaction failed; nil if it succeeded.
    package var trouble: String?
    /// An intact batch has records that cannot be decoded, so a retry would fail too.
    var isHopeless = false
    /// A damaged replica can use this one as its source only once it is compacted this far.
    var wantedUpTo: Int64 = 0
}

/// The status of a replica's compaction.
package struct CompactionReport: Hashable, Sendable {
    /// Bytes that have never been compacted, including those that are not eligible yet.
    package var dirtyBytes: Int64
    /// Bytes that compaction has removed since the node started.
    package var savedBytes: Int64
    /// When a compaction last succeeded; nil if none has since the node started.
    package var last: WallTime?
    package var isInTrouble: Bool
}

/// The resources that one compaction may use.
package struct CompactionBudget: Sendable {
    /// The memory limit of the key map (`log.cleaner.dedupe.buffer.size`).
    package var keyBytesMax: Int
    /// The disk space that must stay free.
    package var freeBytesMin: Int64

    package init(keyBytesMax: Int, freeBytesMin: Int64) {
        self.keyBytesMax = keyBytesMax
        self.freeBytesMin = freeBytesMin
    }
}

/// Compacts one replica's local log, so that only the newest record of each key stays. Each replica does this on its own schedule.
package final class PartitionCompactor {
    private let partition: PartitionView
    private let aborts: AbortIndexLookup
    /// What compaction has done on this replica since the node started.
    package private(set) var tally = CleaningTally()

    init(_ partition: PartitionView, aborts: AbortIndexLookup) {
        self.partition = partition
        self.aborts = aborts
    }

    private var log: PartitionLog { partition.log }

    var report: CompactionReport {
        CompactionReport(dirtyBytes: log.dirtyByteCount, savedBytes: tally.savedBytes, last: tally.last, isInTrouble: tally.trouble != nil)
    }

    /// What there is to compact; nil if the topic is not compacted.
    package func dirt(at now: WallTime) -> PartitionLog.Dirt? {
        guard let compaction = partition.settings.compaction else { return nil }
        return log.dirt(
            youngest: compaction.youngest(at: now), stable: partition.cleanableEnd,
            wantedUpTo: tally.wantedUpTo > log.cleanedUpTo ? tally.wantedUpTo : 0, corrections: partition.environment.clock.corrections,
            arrival: partition.image.arrivals.time(below:))
    }

    /// How urgent a compaction is; nil if none is due.
    package func urgency(at now: WallTime) -> Double? {
        guard let compaction = partition.settings.compaction, let dirt = dirt(at: now), dirt.dirtyBytes > 0, !log.isCleaning,
            !tally.isHopeless, !partition.isRemoved, !partition.replica.isFetchingSnapshot, !log.isDamaged
        else { return nil }
        return tally.wantedUpTo > log.cleanedUpTo ? 2 : compaction.urgency(dirt, at: now)
    }

    /// Makes a compaction up to an offset urgent, because a damaged replica needs this one as its source.
    func requestCompaction(upTo offset: Int64) {
        tally.wantedUpTo = max(tally.wantedUpTo, offset)
        log.closeLastSegment(ifStartingBelow: offset)
    }

    /// Compacts the log on the compaction thread.
    /// - Parameters:
    ///   - steps: times each step. It does not time the wait for the thread, which another compaction may hold for hours.
    ///   - done: called on this core when that has succeeded or failed. The log may then have files to remove.
    package func compact(at now: WallTime, _ budget: CompactionBudget, timing steps: JobWatch? = nil, done: @escaping () -> Void) {
        guard let dirt = dirt(at: now) else { return done() }
        steps?.noteWork(on: .group(partition.group))
        // The aborted transactions get as much memory as the keys. With more of them, the next compaction continues where this one ends.
        let countMax = max(1, budget.keyBytesMax / 128)
        aborts.collect(in: min(log.cleanedUpTo, dirt.end)..<dirt.end, countMax: countMax) { [self] found in
            steps?.noteSuccess(of: .group(partition.group))
            guard !partition.isRemoved, !partition.replica.isFetchingSnapshot, let compaction = partition.settings.compaction else {
                return done()
            }
            switch found {
            case .success((let aborted, let end)):
                let rules = CleaningRules(for: partition, compaction, aborted: aborted, at: now, budget)
                guard let job = log.beginCleaning(upTo: end, rules) else { return done() }
                run(job, at: now, timing: steps, done: done)
            case .failure(let error):
                // Retention may have deleted the segment meanwhile, which is no failure.
                if case .disk(let disk) = error, disk.kind == .notFound { return done() }
                noteFailure(error)
                done()
            }
        }
    }

    private func run(_ job: CleaningJob, at now: WallTime, timing steps: JobWatch?, done: @escaping () -> Void) {
        let subject = JobSubject.group(partition.group)
        partition.replica.runOnWorker(on: partition.environment.cleaningLane) {
            steps?.noteWork(on: subject)
            defer { steps?.noteSuccess(of: subject) }
            return job.run { steps?.noteProgress(on: subject) }
        } done: { [self] result in
            guard !partition.isRemoved else { return done() }
            let saved = log.finishCleaning(result)
            tally.savedBytes += saved
            if let failure = result.failure {
                noteFailure(failure)
            } else {
                tally.last = now
                tally.trouble = nil
            }
            partition.environment.log(
                .debug,
                "Raft group \(partition.group): compacted \(result.bytesRead) bytes up to offset \(log.cleanedUpTo), which saved \(saved) bytes"
            )
            done()
        }
    }

    private func noteFailure(_ failure: RecordLogError) {
        if tally.trouble == nil { partition.environment.log(.warning, "Raft group \(partition.group) cannot be compacted: \(failure)") }
        tally.trouble = "\(failure)"
        if !log.noteDamage(failure), case .corrupt(_, position: ..<0, _, _) = failure { tally.isHopeless = true }
    }
}

extension CleaningRules {
    /// The rules for compacting a partition's local or archived log.
    init(
        for partition: PartitionView, _ compaction: CompactionSettings, aborted: [AbortedTransaction], at now: WallTime,
        _ budget: CompactionBudget
    ) {
        self.init(
            now: now.milliseconds, tombstoneMilliseconds: compaction.tombstones,
            tombstonesGoBelow: partition.image.compaction.cleanedUpTo,
            segmentBytes: partition.settings.segmentBytes, keyBytesMax: budget.keyBytesMax, freeBytesMin: budget.freeBytesMin)
        corrections = partition.environment.clock.corrections
        self.aborted = AbortedRanges(aborted.lazy.map(\.span))
    }
}
