import Environment
package import RecordLog

/// A record's timestamp, or the file search that finds it.
package enum RecordTimeLookup: Sendable {
    /// nil if this replica has no such record.
    case known(RecordTime?)
    /// Reads the segment file. Blocks, so run it on a worker thread.
    case search(@Sendable () -> RecordTime?)

    /// Blocks if a search is needed.
    package func time() -> RecordTime? {
        switch self {
        case .known(let time): time
        case .search(let look): look()
        }
    }
}

extension EmbeddedEngine {
    /// Looks up the timestamps of the records at the given offsets in this core's replicas. A follower's result is as good as the leader's,
    /// because committed records never change.
    ///
    /// - Parameter searchesMax: the maximum number of file searches. The other lookups get an approximate time from the index.
    /// - Returns: one lookup for each element of `places`.
    package func times(of places: some Sequence<PartitionOffset>, searchesMax: Int) -> [RecordTimeLookup] {
        var searches = 0
        return places.map { place in
            guard let partition = partitions[place.group]?.state else { return .known(nil) }
            if let time = Self.archivedTime(at: place.offset, of: partition) { return .known(time) }
            do throws(RecordLogError) {
                let time = try partition.log.time(ofRecordAt: place.offset, readingFiles: false)
                guard let time, !time.isExact, time != .onlyMarkers, searches < searchesMax else { return .known(time) }
                searches += 1
                return Self.search(forTimeAt: place.offset, of: partition.view, near: time)
            } catch {
                violated("looking up a timestamp in memory must not fail: \(error)")
            }
        }
    }

    /// The approximate time of a record that only the archive has; nil for any other record.
    private static func archivedTime(at offset: Int64, of partition: PartitionState) -> RecordTime? {
        let time = partition.logArchive(holding: offset)?.approximateTime(at: max(offset, partition.logStart), of: partition)
        return time.map { RecordTime(milliseconds: $0, isExact: false) }
    }

    /// - Parameter near: the result if the file cannot be read. Consumers learn of that failure from their own reads.
    private static func search(forTimeAt offset: Int64, of partition: PartitionView, near: RecordTime) -> RecordTimeLookup {
        let offset = max(offset, partition.logStart)
        let (search, finished) = partition.detachedSearch(from: offset)
        let environment = partition.environment
        let group = partition.group
        let logEnd = partition.log.endOffset
        return .search {
            var search = search
            defer { finished.set(search) }
            do throws(RecordLogError) {
                return try search.time(ofRecordAt: offset, logEnd: logEnd)
            } catch {
                environment.log(.warning, "Raft group \(group): cannot read the timestamp of a record: \(error)")
                return near
            }
        }
    }
}
