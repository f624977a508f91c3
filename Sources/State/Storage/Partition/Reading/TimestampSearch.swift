import Environment
import RecordLog

/// Finds records by timestamp in the archive and the local log, as if they were one log.
struct TimestampSearch {
    let partition: PartitionState

    /// The first record with at least this timestamp.
    func findRecord(atOrAfter timestamp: Int64, done: @escaping LogArchive.RecordCompletion) {
        let findLocally = { searchLocalLog({ search throws(RecordLogError) in try search.firstRecord(atOrAfter: timestamp) }, done) }
        guard let logArchive = partition.logArchive else { return findLocally() }
        logArchive.findRecord(atOrAfter: timestamp, of: partition) { found in
            if case .success(nil) = found { findLocally() } else { done(found) }
        }
    }

    /// The first record with the largest timestamp.
    func findNewestRecord(done: @escaping LogArchive.RecordCompletion) {
        searchLocalLog({ search throws(RecordLogError) in try search.recordWithMaxTimestamp() }) { found in
            guard case .success(let local) = found, let logArchive = partition.logArchive else { return done(found) }
            logArchive.findNewestRecord(besides: local, of: partition, done: done)
        }
    }

    /// - Parameter mayRepeat: whether to try again after a failure that no deleted or replaced segment explains.
    private func searchLocalLog(
        _ look: @escaping @Sendable (inout LogSearch) throws(RecordLogError) -> FoundRecord?, mayRepeat: Bool = true,
        _ done: @escaping LogArchive.RecordCompletion
    ) {
        let search = partition.log.searchByTime()
        partition.runSearch(search, look) { found in
            if case .failure = found {
                if search.isOutdated(in: partition.log) { return searchLocalLog(look, mayRepeat: mayRepeat, done) }
                if mayRepeat { return searchLocalLog(look, mayRepeat: false, done) }
            }
            done(found.mapError { StorageError($0) })
        }
    }
}
