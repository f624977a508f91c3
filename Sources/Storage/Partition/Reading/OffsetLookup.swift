import Environment
import RecordLog

// ListOffsets and OffsetForLeaderEpoch.

extension Partition {
    /// See ``StorageEngine/offset(_:in:done:)``. What can change under a new leader is confirmed with a quorum first; and the answer counts every
    /// batch that was proposed before: who wrote with acks=0 finds what it wrote.
    func offset(_ query: OffsetQuery, done: @escaping (Result<OffsetOutcome, StorageError>) -> Void) {
        if let caretakerTerm { return look(query, asCaretakerSince: caretakerTerm, done) }
        do throws(StorageError) {
            _ = try leading(currentLeaderEpoch: query.currentLeaderEpoch)
        } catch {
            return done(.failure(error))
        }
        guard mutant != .readUnconfirmed else { return look(query, done) }
        if let newest = leadership?.inFlight.indices.last {
            // A quorum that commits what is in flight says as well that this node leads.
            leadership?.inFlight[newest].done.append { [self] appended in
                if case .failure(let error) = appended { return done(.failure(error)) }
                look(query, done)
            }
            return
        }
        replica.confirmLeadership { [self] confirmed in
            guard confirmed, leadership != nil else { return done(.failure(.notLeader(leader: nil))) }
            look(query, done)
        }
    }

    func look(_ query: OffsetQuery, _ done: @escaping (Result<OffsetOutcome, StorageError>) -> Void) {
        switch query.kind {
        case .earliest: done(.success(place(of: logStart)))
        case .latest: done(.success(OffsetOutcome(offset: end(query.committedOnly), timestamp: -1, leaderEpoch: leadership?.epoch ?? -1)))
        case .earliestLocal: done(.success(place(of: log.startOffset)))
        case .latestArchived: done(.success(image.archive.endOffset.map { place(of: $0 - 1) } ?? .nothing))
        case .earliestUnarchived:
            let isArchived = settings.archive != nil || image.archive.endOffset != nil
            done(.success(isArchived ? place(of: max(image.archive.endOffset ?? 0, logStart)) : .nothing))
        case .maxTimestamp:
            let localStart = log.startOffset
            findNewestRecord { [self] in answer($0, from: localStart, to: query, done) }
        case .atOrAfter(let timestamp):
            let localStart = log.startOffset
            findRecord(atOrAfter: timestamp) { [self] in answer($0, from: localStart, to: query, done) }
        case .endOfEpoch(let epoch):
            let end = log.epochs.end(of: epoch, logEnd: highWatermark)
            done(.success(end.map { OffsetOutcome(offset: $0.endOffset, timestamp: -1, leaderEpoch: $0.epoch) } ?? .nothing))
        }
    }

    /// Since it was sought the partition may have changed in any way.
    /// - Parameter localStart: where the log began then. What has gone to the archive alone since was looked for in neither.
    private func answer(
        _ found: Result<FoundRecord?, StorageError>, from localStart: Int64, to query: OffsetQuery,
        _ done: @escaping (Result<OffsetOutcome, StorageError>) -> Void
    ) {
        guard !isRemoved else { return done(.failure(.notLeader(leader: nil))) }
        guard servesReaders else { return done(.failure(.notLeader(leader: replica.leader?.node))) }
        switch found {
        case .success where log.startOffset != localStart: look(query, done)
        case .success(nil): done(.success(.nothing))
        case .success(let record?) where record.offset >= end(query.committedOnly): done(.success(.nothing))
        // Deleted meanwhile: there is another first.
        case .success(let record?) where record.offset < logStart: look(query, done)
        case .success(let record?):
            done(.success(OffsetOutcome(offset: record.offset, timestamp: record.timestamp, leaderEpoch: record.leaderEpoch)))
        case .failure(let error): done(.failure(error))
        }
    }

    private func place(of offset: Int64) -> OffsetOutcome { OffsetOutcome(offset: offset, timestamp: -1, leaderEpoch: epoch(at: offset)) }

    private func epoch(at offset: Int64) -> Int32 { log.epochs.epoch(at: offset) ?? leadership?.epoch ?? -1 }
}

extension OffsetOutcome {
    /// There is no such record.
    fileprivate static let nothing = OffsetOutcome(offset: -1, timestamp: -1, leaderEpoch: -1)
}
