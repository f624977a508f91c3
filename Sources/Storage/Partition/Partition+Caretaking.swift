import Raft

// Reading while the majority of the replicas is gone. What is committed never changes, so what this replica knows to be committed is true. There may be more:
// an answer that would say where the partition ends is refused, and no client is told that it has read too far.

extension Partition {
    /// Whether this replica serves readers: as the leader, or because there can be none.
    var servesReaders: Bool { leadership != nil || caretakerTerm != nil }

    func admit(_ request: ReadRequest, asCaretakerSince term: Term) throws(StorageError) -> ReadOutcome {
        try admit(request.currentLeaderEpoch, term)
        let end = highWatermark
        guard request.offset >= logStart else { throw .offsetOutOfRange(logStart: logStart, logEnd: end) }
        return emptyOutcome
    }

    func look(_ query: OffsetQuery, asCaretakerSince term: Term, _ done: @escaping (Result<OffsetOutcome, StorageError>) -> Void) {
        do throws(StorageError) { try admit(query.currentLeaderEpoch, term) } catch { return done(.failure(error)) }
        switch query.kind {
        case .earliest, .earliestLocal: look(query, done)
        case .latest where mutant == .caretakerTellsEnd: look(query, done)
        case .latest, .maxTimestamp, .latestArchived, .earliestUnarchived: done(.failure(.endUnknown))
        case .atOrAfter:
            // The first of those known is the first of all; where there is none, there may be one beyond.
            look(query) { outcome in done(outcome.flatMap { $0.offset < 0 ? .failure(.endUnknown) : .success($0) }) }
        case .endOfEpoch(let epoch):
            let isOver = log.epochs.entries.last.map { $0.epoch > epoch } ?? false
            if isOver { look(query, done) } else { done(.failure(.endUnknown)) }
        }
    }

    /// Nothing that was read is ever taken back, so an old epoch does no harm. A newer one than any known here says that there is a leader.
    private func admit(_ epoch: Int32?, _ term: Term) throws(StorageError) {
        if let epoch, epoch > term.leaderEpoch { throw .unknownLeaderEpoch }
    }
}
