import Environment
import RecordLog

// Records that are known by their time, in the archive and the log as if these were one. The archive's segments say what times they have, so that few are fetched.

extension Partition {
    /// A part of the partition that may hold what is sought.
    private enum Part {
        case archived(ArchivedSegment)
        /// What stands on this node's own disk.
        case local
    }

    /// Segments of which something stands in the archive alone.
    private var coldSegments: ArraySlice<ArchivedSegment> { image.archive.segments.prefix { $0.baseOffset < log.startOffset } }

    /// The first record with at least this timestamp.
    func findRecord(atOrAfter timestamp: Int64, done: @escaping (Result<FoundRecord?, StorageError>) -> Void) {
        let parts = coldSegments.filter { $0.maxTimestamp >= timestamp }.map { Part.archived($0) } + [.local]
        findFirst(in: parts[...], atOrAfter: timestamp, done)
    }

    private func findFirst(
        in parts: ArraySlice<Part>, atOrAfter timestamp: Int64, _ done: @escaping (Result<FoundRecord?, StorageError>) -> Void
    ) {
        guard let part = parts.first else { return done(.success(nil)) }
        search(part, { search throws(RecordLogError) in try search.firstRecord(atOrAfter: timestamp) }) { [self] found in
            // What the segment says may be true of a record that was deleted.
            if case .success(nil) = found { findFirst(in: parts.dropFirst(), atOrAfter: timestamp, done) } else { done(found) }
        }
    }

    /// The first record with the largest timestamp.
    func findNewestRecord(done: @escaping (Result<FoundRecord?, StorageError>) -> Void) {
        search(.local, { search throws(RecordLogError) in try search.recordWithMaxTimestamp() }) { [self] found in
            guard case .success(let local) = found else { return done(found) }
            findNewer(
                than: local, in: coldSegments.sorted { ($1.maxTimestamp, $0.baseOffset) < ($0.maxTimestamp, $1.baseOffset) }[...], done)
        }
    }

    /// - Parameter segments: the newest first, and of equally new ones the first.
    private func findNewer(
        than best: FoundRecord?, in segments: ArraySlice<ArchivedSegment>, _ done: @escaping (Result<FoundRecord?, StorageError>) -> Void
    ) {
        guard let segment = segments.first, best.map({ ($0.timestamp, segment.baseOffset) < (segment.maxTimestamp, $0.offset) }) ?? true
        else { return done(.success(best)) }
        search(.archived(segment), { search throws(RecordLogError) in try search.recordWithMaxTimestamp() }) { [self] found in
            guard case .success(let record) = found else { return done(found) }
            let better = [best, record].compactMap(\.self).min { ($1.timestamp, $0.offset) < ($0.timestamp, $1.offset) }
            findNewer(than: better, in: segments.dropFirst(), done)
        }
    }

    /// - Parameter mayRepeat: whether a failure may come of segments that went meanwhile.
    private func search(
        _ part: Part, _ look: @escaping @Sendable (inout LogSearch) throws(RecordLogError) -> FoundRecord?, mayRepeat: Bool = true,
        _ done: @escaping (Result<FoundRecord?, StorageError>) -> Void
    ) {
        switch part {
        case .local:
            run(log.searchByTime(), look) { [self] found in
                if case .failure = found, mayRepeat { return search(part, look, mayRepeat: false, done) }
                done(found.mapError { StorageError($0) })
            }
        case .archived(let segment):
            cold.findOrDownload(segment, of: self) { [self] copy in
                switch copy {
                case .failure(let error): done(.failure(error))
                case .success(let copy): run(search(in: copy), look) { done($0.mapError { StorageError($0) }) }
                }
            }
        }
    }

    func search(in copy: ColdSegment) -> LogSearch {
        copy.search(startOffset: logStart, batchBytesMax: log.configuration.limits.searchBytesMax)
    }
}
