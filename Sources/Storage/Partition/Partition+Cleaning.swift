public import Environment
import Raft
public import RecordLog
import Replication

// Compaction: of each key the newest record stays. Each replica does it by itself, when it has come to it; only from when on tombstones may go is agreed upon.

/// What a compacted topic asks for.
public struct CompactionSettings: Hashable, Sendable {
    /// How much of the log must be new before it is cleaned, of one (`min.cleanable.dirty.ratio`).
    public var dirtyRatioMin: Double
    /// Milliseconds for which records stay in any case (`min.compaction.lag.ms`).
    public var lagMin: Int64
    /// Milliseconds after which the log is cleaned however little is new (`max.compaction.lag.ms`).
    public var lagMax: Int64
    /// Milliseconds for which tombstones stay (`delete.retention.ms`).
    public var tombstones: Int64

    public init(dirtyRatioMin: Double, lagMin: Int64, lagMax: Int64, tombstones: Int64) {
        self.dirtyRatioMin = dirtyRatioMin
        self.lagMin = lagMin
        self.lagMax = lagMax
        self.tombstones = tombstones
    }

    /// Records of this time or later stay.
    func youngest(at now: WallTime) -> Int64 {
        let (time, overflow) = lagMin > 0 ? now.milliseconds.subtractingReportingOverflow(lagMin) : (.max, false)
        return overflow ? .min : time
    }

    /// How urgent a cleaning is; nil if it is not due.
    func urgency(_ dirt: PartitionLog.Dirt, at now: WallTime) -> Double? {
        if dirt.since >= 0, now.milliseconds - dirt.since > lagMax { return 1 + dirt.ratio }
        return dirt.ratio > dirtyRatioMin ? dirt.ratio : nil
    }
}

/// What compaction did to a partition here since the node began.
public struct CleaningTally: Hashable, Sendable {
    /// When it last ended well; nil: not yet.
    public var last: WallTime?
    /// Bytes that it took away, all in all.
    public var savedBytes: Int64 = 0
    /// Why it did not end well the last time.
    public var trouble: String?
    /// An intact batch has records that cannot be decoded: there is no use in another attempt.
    var isHopeless = false
    /// A damaged replica can use this one as its source only once it is compacted this far.
    var wantedUpTo: Int64 = 0
}

/// How a replica's compaction stands.
public struct CompactionReport: Hashable, Sendable {
    /// Bytes that were never compacted, also of what cannot be yet.
    public var dirtyBytes: Int64
    /// Bytes that compaction took away since the node began.
    public var savedBytes: Int64
    /// When it last ended well since the node began; nil: not yet.
    public var last: WallTime?
    public var isInTrouble: Bool
}

/// What a cleaning may use of the node.
public struct CompactionBudget: Sendable {
    /// For the table of keys (`log.cleaner.dedupe.buffer.size`).
    public var keyBytesMax: Int
    /// Bytes that stay free on the disk.
    public var freeBytesMin: Int64

    public init(keyBytesMax: Int, freeBytesMin: Int64) {
        self.keyBytesMax = keyBytesMax
        self.freeBytesMin = freeBytesMin
    }
}

extension Partition {
    /// What there is to clean; nil if the topic is not compacted.
    public func dirt(at now: WallTime) -> PartitionLog.Dirt? {
        guard let compaction = settings.compaction, replica.featureLevel >= FeatureLevel.compaction else { return nil }
        // The archive gets every record first. Else it could end between one that was taken away and the one that replaces it, and be restored without that key.
        let archived = settings.archive?.takesRecords ?? false ? archiveEnd : .max
        return log.dirt(
            youngest: compaction.youngest(at: now), stable: min(lastStableOffset, archived), arrival: image.arrivals.time(below:))
    }

    var compactionReport: CompactionReport? {
        guard settings.compaction != nil else { return nil }
        return CompactionReport(
            dirtyBytes: log.dirtyByteCount, savedBytes: cleanings.savedBytes, last: cleanings.last, isInTrouble: cleanings.trouble != nil)
    }

    /// How urgent a cleaning is; nil if it is not due.
    public func cleaningUrgency(at now: WallTime) -> Double? {
        guard let compaction = settings.compaction, let dirt = dirt(at: now), dirt.dirtyBytes > 0, !log.isCleaning, !cleanings.isHopeless,
            !isRemoved, !replica.isFetchingSnapshot, !log.isDamaged
        else { return nil }
        return cleanings.wantedUpTo > log.cleanedUpTo ? 2 : compaction.urgency(dirt, at: now)
    }

    func cleaningRules(
        _ compaction: CompactionSettings, aborted: [AbortedTransaction], at now: WallTime, _ means: CompactionBudget
    ) -> CleaningRules {
        var rules = CleaningRules(
            now: now.milliseconds, tombstoneMilliseconds: compaction.tombstones,
            tombstonesGoBelow: mutant == .tombstonesGoAlone ? .max : image.cleanedUpTo, segmentBytes: settings.segmentBytes,
            keyBytesMax: means.keyBytesMax, freeBytesMin: means.freeBytesMin)
        rules.aborted = AbortedRanges(aborted.lazy.map(\.span))
        return rules
    }

    /// Cleans on a lane of its own.
    /// - Parameter done: called on this core when that has ended, however it did. The log has files to remove then.
    public func clean(at now: WallTime, _ means: CompactionBudget, done: @escaping () -> Void) {
        guard let dirt = dirt(at: now) else { return done() }
        // The aborted transactions get as much memory as the keys. With more of them, the next compaction continues where this one ends.
        let countMax = max(1, means.keyBytesMax / 128)
        abortIndexes.collect(in: min(log.cleanedUpTo, dirt.end)..<dirt.end, countMax: countMax) { [self] found in
            guard !isRemoved, !replica.isFetchingSnapshot, let compaction = settings.compaction else { return done() }
            switch found {
            case .success((let aborted, let end)):
                guard let job = log.beginCleaning(upTo: end, cleaningRules(compaction, aborted: aborted, at: now, means)) else {
                    return done()
                }
                run(job, at: now, done: done)
            case .failure(let error):
                // A segment that retention deleted meanwhile is no fault.
                if case .disk(let disk) = error, disk.kind == .notFound { return done() }
                note(error)
                done()
            }
        }
    }

    private func run(_ job: CleaningJob, at now: WallTime, done: @escaping () -> Void) {
        replica.offCore(on: environment.cleaningLane) {
            job.run()
        } done: { [self] result in
            guard !isRemoved else { return done() }
            let saved = log.finishCleaning(result)
            cleanings.savedBytes += saved
            if let failure = result.failure { note(failure) } else { (cleanings.last, cleanings.trouble) = (now, nil) }
            environment.log(
                .debug,
                "Raft group \(group): compacted \(result.bytesRead) bytes up to offset \(log.cleanedUpTo), which saved \(saved) bytes")
            done()
        }
    }

    private func note(_ failure: RecordLogError) {
        if cleanings.trouble == nil { environment.log(.warning, "Raft group \(group) cannot be compacted: \(failure)") }
        cleanings.trouble = "\(failure)"
        if !log.noteDamage(failure), case .corrupt(_, position: ..<0, _, _) = failure { cleanings.isHopeless = true }
    }

    // MARK: - What the members agree upon

    /// Another member has compacted its log up to an offset, for good.
    public func noteCleaned(upTo offset: Int64, by member: VoterID) {
        leadership?.cleaned[member] = offset
        proposeCleaned()
    }

    /// See ``StateMachine/prepareToAdd(_:)``. A returning member may have deleted the log whose compaction it reported earlier.
    public func prepareToAdd(_ members: [VoterID]) -> Bool {
        for member in members { leadership?.cleaned[member] = nil }
        guard let leadership else { return false }
        return leadership.commands.isEmpty || leadership.cleanedProposed <= image.cleanedUpTo
    }

    /// How far this replica has; nil if that is nothing new to the leader.
    public var cleanedNews: Int64? {
        let cleaned = log.durablyCleanedUpTo
        return leadership == nil && settings.compaction != nil && cleaned > image.cleanedUpTo ? cleaned : nil
    }

    /// Has it logged how far all members are. One that is away holds that up: with an older record of its own, and the tombstone gone elsewhere, a deleted key would
    /// live again.
    func proposeCleaned() {
        guard let leadership, settings.compaction != nil, replica.featureLevel >= FeatureLevel.compaction else { return }
        let configuration = replica.configuration
        let members = configuration.voters + configuration.outgoing + configuration.learners
        var least = members.map { $0.node == replica.node ? log.durablyCleanedUpTo : leadership.cleaned[$0] ?? 0 }.min() ?? 0
        // The archive counts as one more member, and as the only one for what the disks have dropped.
        if hasArchive, mutant != .tombstonesGoBeforeArchive { least = min(max(least, log.startOffset), image.archive.cleanedUpTo) }
        guard least > max(image.cleanedUpTo, leadership.cleanedProposed) else { return }
        self.leadership?.cleanedProposed = least
        proposeQuietly(.noteCleaned(upTo: least))
    }
}
