import Environment
import RecordLog

/// Finds records by timestamp in the archive and the local log, as if they were one log.
struct TimestampSearch {
    let partition: PartitionState

    /// The first record with at least this timestamp.
    func findRecord(atOrAfter timestamp: Int64, done: @escaping LogArchive.RecordCompletion) {
        guard let logArchive = partition.logArchive else { return findLocally(atOrAfter: timestamp, done: done) }
        logArchive.findRecord(atOrAfter: timestamp, of: partition) { found in
            if case .success(nil) = found { findLocally(atOrAfter: timestamp, done: done) } else { done(found) }
        }
    }

    private func findLocally(atOrAfter timestamp: Int64, from offset: Int64 = .min, done: @escaping LogArchive.RecordCompletion) {
        var next: Int64?
        let prepare = { () -> LogSearch in
            let part = partition.log.searchByTime(atOrAfter: timestamp, from: offset)
            next = part.next
            return part.search
        }
        searchLocalLog(prepare, { search throws(RecordLogError) in try search.firstRecord(atOrAfter: timestamp) }) { found in
            guard case .success(nil) = found, let next, !partition.isRemoved else { return done(found) }
            findLocally(atOrAfter: timestamp, from: next, done: done)
        }
    }

    /// The first record with the largest timestamp.
    func findNewestRecord(done: @escaping LogArchive.RecordCompletion) {
        let prepare = { () -> LogSearch in partition.log.searchByTime() }
        searchLocalLog(prepare, { search throws(RecordLogError) in try search.recordWithMaxTimestamp() }) { found in
            guard case .success(let local) = found, let logArchive = partition.logArchive else { return done(found) }
            logArchive.findNewestRecord(besides: local, of: partition, done: done)
        }
    }

    /// - Parameter mayRepeat: whether to try again after a failure that no deleted or replaced segment explains.
    private func searchLocalLog(
        _ prepare: @escaping () -> LogSearch, _ look: @escaping @Sendable (inout LogSearch) throws(RecordLogError) -> FoundRecord?,
        mayRepeat: Bool = true, _ done: @escaping LogArchive.RecordCompletion
    ) {
        let search = prepare()
        partition.runSearch(search, look) { found in
            if case .failure = found {
                if search.isOutdated(in: partition.log) { return searchLocalLog(prepare, look, mayRepeat: mayRepeat, done) }
                if mayRepeat { return searchLocalLog(prepare, look, mayRepeat: false, done) }
            }
            done(found.mapError { StorageError($0) })
        }
    }
}
