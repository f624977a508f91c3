public import Environment
import NIOCore
import Raft
import Replication
import RecordLog

// What makes the log forget: DeleteRecords, retention, expiry of producers. Each is decided by the leader and logged.

extension Partition {
    /// See ``StorageEngine/deleteRecords(before:in:done:)``.
    func deleteRecords(before offset: Int64, done: @escaping (Result<Int64, StorageError>) -> Void) {
        do throws(StorageError) {
            _ = try leading(currentLeaderEpoch: nil)
            let target = offset == -1 ? highWatermark : offset
            guard target >= 0, target <= highWatermark else { throw .offsetOutOfRange(logStart: logStart, logEnd: highWatermark) }
            guard target > logStart else { return done(.success(logStart)) }
            if mutant == .logStartUnlogged {
                log.advanceLogStart(to: target)
                return done(.success(logStart))
            }
            try propose(.advanceLogStart(target), done)
        } catch {
            done(.failure(error))
        }
    }

    /// Proposes what retention asks for now. Called from time to time by the core.
    /// - Parameter isPressed: the disk is nearly full: what may go need not wait until it could have been read.
    public func retain(at now: WallTime, isPressed: Bool) {
        guard let leadership, leadership.commands.isEmpty else { return }
        var retention = PartitionLog.Retention(
            time: settings.retentionMilliseconds.map { .milliseconds($0) }, bytes: settings.retentionBytes,
            oldBelow: isPressed ? .max : leadership.seenByRetention, arrival: image.arrivals.time(below:))
        if !isPressed { self.leadership?.seenByRetention = highWatermark }
        if let start = start(by: retention, at: now) { proposeQuietly(.advanceLogStart(min(start, highWatermark))) }
        if let archive = settings.archive, let end = image.archive.endOffset {
            // Only what is in the archive may go here, and all of it if nothing else can be written.
            (retention.endMax, retention.bytes) = (mutant == .unarchivedDropped ? .max : end, isPressed ? 0 : archive.localBytes)
            retention.time = archive.localMilliseconds.map { .milliseconds($0) }
            if let start = log.retentionCandidate(at: now, retention) { proposeQuietly(.advanceLocalStart(start)) }
        }
        // The topic has left the archive: what only that has goes (`remote.log.delete.on.disable`).
        if settings.archive == nil, !image.archive.segments.isEmpty {
            if mayCompactArchive {
                proposeQuietly(.leaveArchive)
            } else if logStart < log.startOffset {
                proposeQuietly(.advanceLogStart(log.startOffset))
            }
        }
        if let end = log.untimedEnd, end > image.arrivals.endOffset { proposeQuietly(.noteArrival(time: now.milliseconds)) }
    }

    /// What retention leaves of the archive and the log, as if they were one; nil: all.
    private func start(by retention: PartitionLog.Retention, at now: WallTime) -> Int64? {
        let archived = image.archive.segments.prefix { $0.endOffset <= log.startOffset }
        var excess = retention.bytes.map { archived.reduce(log.byteCount) { $0 + $1.size } - max(0, $0) } ?? 0
        var start = logStart
        for segment in archived {
            let isExcess = retention.bytes != nil && excess >= segment.size
            // One without records has no time either, and would hold up all behind it.
            let isEmpty = retention.time != nil && segment.isEmpty
            guard isExcess || isEmpty || retention.isExpired(newest: segment.maxTimestamp, endOffset: segment.endOffset, at: now) else {
                return start > logStart ? start : nil
            }
            excess -= segment.size
            start = segment.endOffset
        }
        return log.retentionCandidate(at: now, retention) ?? (start > logStart ? start : nil)
    }

    private func propose(
        _ command: PartitionEntry, _ done: @escaping (Result<Int64, StorageError>) -> Void
    ) throws(StorageError) {
        let index: LogIndex
        do throws(ProposalRefused) {
            index = try replica.propose(command.encoded, onFullDisk: true)
        } catch {
            throw StorageError(error)
        }
        leadership?.commands.append(PartitionLeadership.Command(index: index, done: done))
    }

    /// Housekeeping: if it is refused now, the next round tries again.
    /// - Parameter done: called when it is committed, or will not be.
    func proposeQuietly(_ command: PartitionEntry, done: @escaping () -> Void = {}) {
        do throws(StorageError) {
            try propose(command) { _ in done() }
        } catch {
            environment.log(.debug, "Raft group \(group): \(command) is postponed: \(error)")
            done()
        }
    }
}
