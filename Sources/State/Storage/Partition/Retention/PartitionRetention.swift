package import Environment
import Raft
package import RecordLog
import Replication

/// The log entries that delete records, and those that prepare their deletion.
enum RetentionCommand: PartitionCommand {
    /// Retention or DeleteRecords deletes the records below the offset.
    case advanceLogStart(Int64)
    /// All earlier records had been written at this time, in milliseconds since the epoch. Retention uses it for records without
    /// timestamps.
    case noteArrival(time: Int64)
    /// The next batch starts a new segment: see ``SharedRolls``. Since `FeatureLevel.sharedRolls`.
    case rollSegment

    private static let logStartKind: UInt8 = 1
    private static let rollKind: UInt8 = 13
    /// Nodes of the first release know no kind for an arrival time. It is therefore encoded as a producer expiry so long ago that it
    /// expires none.
    private static let arrivalEpoch = 2 * ProducerCommand.expiryMin

    init?(_ frame: CommandFrame) {
        guard !frame.hasPayload else { return nil }
        switch frame.kind {
        case Self.logStartKind: self = .advanceLogStart(frame.value)
        case Self.rollKind: self = .rollSegment
        case ProducerCommand.expiryKind where frame.value < ProducerCommand.expiryMin:
            self = .noteArrival(time: frame.value - Self.arrivalEpoch)
        default: return nil
        }
    }

    var frame: CommandFrame {
        switch self {
        case .advanceLogStart(let offset): CommandFrame(kind: Self.logStartKind, value: offset)
        case .noteArrival(let time): CommandFrame(kind: ProducerCommand.expiryKind, value: Self.arrivalEpoch + time)
        case .rollSegment: CommandFrame(kind: Self.rollKind)
        }
    }
}

/// Deletes a partition's old records. The leader logs the new log start offset, and each replica then erases the records from its disk.
package struct PartitionRetention {
    struct WriteKey { fileprivate init() {} }

    struct LeaderState {
        /// The log end at the last check. Later records stay until the next one, so that imported records with old timestamps can be read.
        fileprivate var checkedEnd: Int64
        fileprivate var rolls = SharedRolls()

        init(end: Int64) { checkedEnd = end }

        mutating func noteRestored(upTo end: Int64, _: LocalLog.WriteKey) { checkedEnd = end }
    }

    let partition: PartitionState

    /// One entry of retention costs a turn at most this many pages.
    private static let deletedPagesMax = 8

    private var log: PartitionLog { partition.log }

    // MARK: - Deciding

    /// See ``StorageEngine/deleteRecords(before:in:done:)``.
    func deleteRecords(before offset: Int64, done: @escaping (Result<Int64, StorageError>) -> Void) {
        guard partition.rules.hasSource, let source = partition.leadership?.source else {
            return advanceLogStart(to: offset, followsSource: false, done: done)
        }
        source.deleteRecords(before: offset) { [self] result in
            guard case .success(let start) = result else { return done(result) }
            guard !partition.isRemoved else { return done(.failure(.notLeader(leader: nil))) }
            // The copy would follow by itself, but the client must not see the records after the response.
            advanceLogStart(to: min(start, partition.highWatermark), followsSource: true) { done($0.map { _ in start }) }
        }
    }

    /// - Parameter followsSource: the offset is the source's, and so means nothing once the partition is promoted.
    private func advanceLogStart(to offset: Int64, followsSource: Bool, done: @escaping (Result<Int64, StorageError>) -> Void) {
        do throws(StorageError) {
            _ = try partition.requireLeadership()
            if partition.rules.hasSource != followsSource { throw .notReady(.promotion) }
            let start = partition.logStart
            let end = partition.highWatermark
            let target = offset == -1 ? end : offset
            guard target >= 0, target <= end else {
                return partition.respondIfStillLeading(.failure(.offsetOutOfRange(logStart: start, logEnd: end)), to: done)
            }
            guard target > start else { return partition.respondIfStillLeading(.success(start), to: done) }
            try partition.propose(RetentionCommand.advanceLogStart(target), done: done)
        } catch {
            done(.failure(error))
        }
    }

    /// Proposes the deletions that the retention settings require now. The core calls it periodically.
    /// - Parameters:
    ///   - time: nil if the clock is in doubt. Only the size limits apply then.
    ///   - corrections: read them after `time`, so that they include any jump that led to it.
    ///   - isPressed: the disk is nearly full, so expired records are deleted even if they arrived after the last call.
    package func enforce(at time: WallTime?, _ corrections: ClockCorrections, isPressed: Bool, reportingTo watch: JobWatch) {
        let subject = JobSubject.group(partition.group)
        guard let leadership = partition.leadership else { return watch.noteSuccess(of: subject) }
        guard leadership.commands.areSettled else { return watch.noteFailure(of: subject, "an earlier entry is not committed yet") }
        let now = time ?? WallTime(milliseconds: 0)
        var retention = PartitionLog.Retention(
            time: partition.settings.retentionMilliseconds.map { .milliseconds($0) }, bytes: partition.settings.retentionBytes,
            oldBelow: isPressed ? .max : leadership.retention.checkedEnd, arrival: partition.image.arrivals.time(below:))
        retention.corrections = corrections
        if !isPressed { leadership.retention.checkedEnd = partition.highWatermark }
        var step = retention
        step.pagesMax = Self.deletedPagesMax
        step.endMax = partition.highWatermark
        if let start = newLogStart(by: step, at: now) {
            proposeDeletion(below: start, by: step, at: now, reportingTo: watch)
        } else if time == nil, retention.time != nil, partition.logStart < partition.highWatermark {
            watch.noteFailure(of: subject, "no majority of the nodes confirms this node's clock")
        } else {
            watch.noteSuccess(of: subject)
        }
        partition.logArchive?.enforceLocalRetention(in: partition, retention, at: now, isPressed: isPressed)
        if time != nil, let end = log.untimedEnd, end > partition.image.arrivals.endOffset {
            partition.proposeQuietly(RetentionCommand.noteArrival(time: now.milliseconds))
        }
    }

    /// Continues with further entries for as long as the same check finds more to delete, and the topic keeps its settings.
    private func proposeDeletion(below start: Int64, by step: PartitionLog.Retention, at now: WallTime, reportingTo watch: JobWatch) {
        let offset = min(start, partition.highWatermark)
        let limits = (partition.settings.retentionMilliseconds, partition.settings.retentionBytes)
        let subject = JobSubject.group(partition.group)
        watch.noteWork(on: subject)
        do throws(StorageError) {
            try partition.propose(RetentionCommand.advanceLogStart(offset)) { result in
                if case .failure(let error) = result { return watch.noteFailure(of: subject, error.cause) }
                watch.noteSuccess(of: subject)
                guard (partition.settings.retentionMilliseconds, partition.settings.retentionBytes) == limits else { return }
                guard let next = newLogStart(by: step, at: now), next > offset else { return }
                proposeDeletion(below: next, by: step, at: now, reportingTo: watch)
            }
        } catch {
            watch.noteFailure(of: subject, error.cause)
        }
    }

    /// - Returns: nil if nothing is to be deleted.
    private func newLogStart(by retention: PartitionLog.Retention, at now: WallTime) -> Int64? {
        // A mirror deletes only what its source has deleted.
        guard !partition.rules.hasSource else { return nil }
        guard partition.archivedOffsets != nil else { return log.retentionCandidate(at: now, retention) }
        return partition.logArchive?.newLogStart(of: partition, by: retention, at: now)
    }

    /// Deletes what the leader has deleted, on a follower that has no space for the entries that lead up to that deletion. The deletion is
    /// committed, so the follower replays it before it can lead.
    package func followDeletion(below leaderStart: Int64) {
        guard !partition.isLeading, !partition.usesArchive, !partition.replica.isBusyWithSnapshot else { return }
        log.advanceLogStart(to: leaderStart)
    }

    /// Deletes what the committed entries that wait for disk space will delete. The batches before a deletion may need the space it frees.
    package func deleteAhead() {
        let replica: Replica = partition.replica
        guard !partition.usesArchive, !replica.isBusyWithSnapshot, replica.halt == nil else { return }
        for entry in replica.stalled where entry.kind == .normal {
            guard case .retention(.advanceLogStart(let offset)) = PartitionEntry(decoding: entry.payload, sections: partition.sections)
            else { continue }
            log.advanceLogStart(to: offset)
        }
    }

    /// See ``SharedRolls``.
    func proposeRollIfDue() {
        guard partition.leadership?.retention.rolls.isDue(for: log) == true, !partition.replica.members.isEmpty else { return }
        partition.proposeQuietly(RetentionCommand.rollSegment)
    }

    // MARK: - Replay

    func replay(_ command: RetentionCommand) {
        switch command {
        case .advanceLogStart(let offset): advanceLogStart(to: min(offset, partition.highWatermark))
        case .rollSegment: log.closeLastSegment(ifStartingBelow: .max)
        case .noteArrival(let time):
            partition[arrivals: WriteKey()].note(time, at: log.endOffset)
            log.closeUntimed(at: time, arrival: partition.image.arrivals.time(below:))
        }
    }

    /// Drops the records below an offset, and everything that the image says about them. Only replay may call it.
    func advanceLogStart(to offset: Int64) {
        for type in partition.sections { type.deleteRecords(below: offset, in: partition) }
        log.advanceLogStart(to: offset)
        let logStart = partition.logStart
        log.forgetEpochs(below: logStart)
        partition[arrivals: WriteKey()].removeBelow(logStart)
        partition.forgetAborted(below: logStart, WriteKey())
        partition.waiters.wakeAll()
    }

    // MARK: - Erasing

    /// The deleted records in the first segment; nil if it has none. A cluster at the first feature level cannot store a rewritten segment.
    ///
    /// DeleteRecords can move the log start offset into a segment. So can retention, on a replica whose segments end elsewhere than the
    /// leader's.
    package var deletedPrefix: DeletedPrefix? { log.deletedPrefix(below: partition.logStart) }

    /// Rewrites the first segment without its deleted records, on the compaction thread.
    /// - Parameter done: gets the prefix that needs no more work, on this core.
    /// - Returns: false if it cannot begin now. `done` is not called then.
    package func eraseDeletedPrefix(freeBytesMin: Int64, done: @escaping (Result<DeletedPrefix?, RecordLogError>) -> Void) -> Bool {
        guard !partition.replica.isFetchingSnapshot, deletedPrefix != nil,
            let job = log.beginErasure(below: partition.logStart, freeBytesMin: freeBytesMin)
        else { return false }
        partition.replica.runOnWorker(on: partition.environment.cleaningLane) {
            job.run()
        } done: { result in
            guard !partition.isRemoved else { return done(.success(nil)) }
            let prefix = log.finishErasure(of: job, result)
            done(result.failure.map { .failure($0) } ?? .success(prefix))
        }
        return true
    }
}
