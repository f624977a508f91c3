import Environment
import Raft
import RecordLog
import Replication

/// Serves ListOffsets and OffsetForLeaderEpoch for one partition.
struct OffsetLookup {
    typealias Completion = (Result<OffsetOutcome, StorageError>) -> Void

    let partition: PartitionState

    private var log: PartitionLog { partition.log }

    /// See ``StorageEngine/offset(_:in:done:)``.
    ///
    /// The leader first confirms its leadership with a quorum. The result includes every batch that was proposed before, so a producer with
    /// acks=0 finds its own records.
    func find(_ query: OffsetQuery, done: @escaping Completion) {
        if case .readOnly(let lastTerm) = partition.role { return findAsReadOnly(query, lastTerm: lastTerm, done) }
        let leadership: PartitionLeadership
        do throws(StorageError) {
            // As in Kafka, a follower checks the epoch first.
            if case .follower = partition.role, !partition.isToBeRestored {
                try ReadAdmission(partition: partition).validateFollowerEpoch(query.currentLeaderEpoch)
                if query.mayFollow { return resolve(query, done) }
            }
            leadership = try partition.requireLeadership(currentLeaderEpoch: query.currentLeaderEpoch)
        } catch {
            return done(.failure(error))
        }
        // A quorum that commits the batches in flight also confirms the leadership.
        let isWaiting = leadership.appends.awaitAll { appended in
            if case .failure(let error) = appended { return done(.failure(error)) }
            resolve(query, done)
        }
        guard !isWaiting else { return }
        partition.replica.confirmLeadership { confirmed in
            guard confirmed, partition.isLeading else { return done(.failure(.notLeader(leader: nil))) }
            resolve(query, done)
        }
    }

    /// The partition may have more committed records than this replica knows of, so it rejects every query that depends on the log end.
    private func findAsReadOnly(_ query: OffsetQuery, lastTerm: Term, _ done: @escaping Completion) {
        do throws(StorageError) {
            try ReadAdmission.validateReadOnlyEpoch(query.currentLeaderEpoch, lastTerm: lastTerm)
        } catch {
            return done(.failure(error))
        }
        switch query.kind {
        case .earliest, .earliestLocal: resolve(query, done)
        case .latest, .maxTimestamp, .latestArchived, .earliestOnlyLocal: done(.failure(.endUnknown))
        case .atOrAfter:
            // A match is the first of the whole partition. Without a match, there may be one past the known end.
            resolve(query) { outcome in done(outcome.flatMap { $0.offset < 0 ? .failure(.endUnknown) : .success($0) }) }
        case .endOfEpoch(let epoch):
            let isOver = log.epochs.entries.last.map { $0.epoch > epoch } ?? false
            if isOver { resolve(query, done) } else { done(.failure(.endUnknown)) }
        }
    }

    private func resolve(_ query: OffsetQuery, _ done: @escaping Completion) {
        let localStart = log.startOffset
        let archiveEnd = partition.archivedOffsets?.upperBound
        switch query.kind {
        case .earliest: done(.success(outcome(at: partition.logStart)))
        case .latest:
            guard let end = latestOffset(committedOnly: query.committedOnly) else { return done(.failure(.endUnknown)) }
            done(.success(OffsetOutcome(offset: end, timestamp: -1, leaderEpoch: epochAtEnd)))
        case .earliestLocal: done(.success(outcome(at: localStart)))
        case .latestArchived: done(.success(archiveEnd.map { outcome(at: $0 - 1) } ?? .nothing))
        case .earliestOnlyLocal:
            let isCopied = partition.settings.isArchived || archiveEnd != nil
            done(.success(isCopied ? outcome(at: max(archiveEnd ?? 0, partition.logStart)) : .nothing))
        case .maxTimestamp where isCatchingUp: done(.failure(.endUnknown))
        case .maxTimestamp:
            TimestampSearch(partition: partition).findNewestRecord { respond(to: query, with: $0, localStart: localStart, done) }
        case .atOrAfter(let timestamp):
            TimestampSearch(partition: partition).findRecord(atOrAfter: timestamp) {
                respond(to: query, with: $0, localStart: localStart, done)
            }
        case .endOfEpoch(let epoch) where partition.rules.hasSource && epoch >= (hasValidEpochs ? log.epochs.latest ?? 0 : 0):
            done(endOfSourceEpoch(epoch))
        case .endOfEpoch(let epoch):
            let end = log.epochs.end(of: epoch, logEnd: partition.highWatermark)
            done(.success(end.map { OffsetOutcome(offset: $0.endOffset, timestamp: -1, leaderEpoch: $0.epoch) } ?? .nothing))
        }
    }

    /// Validates the result of a search, because the partition may have changed since it began.
    /// - Parameter localStart: the local log start when the search began. If it has moved, the search may have missed the records in
    ///   between.
    private func respond(
        to query: OffsetQuery, with found: Result<FoundRecord?, StorageError>, localStart: Int64, _ done: @escaping Completion
    ) {
        guard !partition.isRemoved else { return done(.failure(.notLeader(leader: nil))) }
        guard partition.role.servesConsumers || query.mayFollow else { return done(.failure(.notLeader(leader: partition.leader))) }
        switch found {
        case .success where log.startOffset != localStart: resolve(query, done)
        case .success(nil): done(noMatch)
        case .success(let record?) where record.offset >= partition.readableEnd(committedOnly: query.committedOnly):
            done(noMatch)
        // The record was deleted meanwhile, so another one is now the first.
        case .success(let record?) where record.offset < partition.logStart: resolve(query, done)
        case .success(let record?):
            done(.success(OffsetOutcome(offset: record.offset, timestamp: record.timestamp, leaderEpoch: record.leaderEpoch)))
        case .failure(let error): done(.failure(error))
        }
    }

    /// Whether the partition is a mirror that may lack many of its source's records.
    private var isCatchingUp: Bool { partition.leadership.map { $0.source?.isCatchingUp ?? partition.rules.hasSource } ?? false }

    private var noMatch: Result<OffsetOutcome, StorageError> { isCatchingUp ? .failure(.endUnknown) : .success(.nothing) }

    /// Kafka Connect and Streams restore their state up to this offset, so a mirror's lag must not lower it. Nil if it is not known yet.
    func latestOffset(committedOnly: Bool) -> Int64? {
        let end = partition.readableEnd(committedOnly: committedOnly)
        guard let source = partition.leadership?.source else { return isCatchingUp ? nil : end }
        return source.expectedEnd(committedOnly: committedOnly).map { max($0, end) }
    }

    private func outcome(at offset: Int64) -> OffsetOutcome {
        OffsetOutcome(offset: offset, timestamp: -1, leaderEpoch: (hasValidEpochs ? log.epochs.epoch(at: offset) : nil) ?? epochAtEnd)
    }

    /// librdkafka validates its position with this epoch. A mirror's next record has an epoch of the source, which is not known yet.
    private var epochAtEnd: Int32 { partition.rules.hasSource ? -1 : partition.leadership?.epoch ?? -1 }

    /// Until a mirror has reached its source, the log has the epochs of its own leaders.
    private var hasValidEpochs: Bool { !partition.rules.hasSource || partition.rules.hasSourceEpochs }

    /// The epoch may continue on the source, past any end that the mirror has heard of. A consumer that has read further there must not
    /// take the mirror's lag for a truncation. A forced promotion raises the epoch, so the consumer then asks again.
    private func endOfSourceEpoch(_ epoch: Int32) -> Result<OffsetOutcome, StorageError> {
        guard hasValidEpochs, epoch == log.epochs.latest || partition.leadership?.source?.sourceEnd != nil else {
            return .failure(.endUnknown)
        }
        return .success(OffsetOutcome(offset: .max, timestamp: -1, leaderEpoch: epoch))
    }
}

extension OffsetOutcome {
    /// There is no such record.
    fileprivate static let nothing = OffsetOutcome(offset: -1, timestamp: -1, leaderEpoch: -1)
}
