import ArchiveFormat
import Environment
import RecordLog

/// Finds records by timestamp in the archive and the local log, as if they were one log.
///
/// The image has each object's largest timestamp, so only few objects are downloaded.
struct TimestampSearch {
    let partition: PartitionView

    /// A part of the partition that may hold the record.
    private enum Part {
        case archived(ArchivedSegment)
        /// The records on this node's own disk.
        case local
    }

    /// The objects with records that only the archive has.
    private var coldSegments: ArraySlice<ArchivedSegment> {
        partition.image.archive.segments.prefix { $0.baseOffset < partition.log.startOffset }
    }

    /// The first record with at least this timestamp.
    func findRecord(atOrAfter timestamp: Int64, done: @escaping (Result<FoundRecord?, StorageError>) -> Void) {
        let parts = coldSegments.filter { $0.maxTimestamp >= timestamp }.map { Part.archived($0) } + [.local]
        findFirst(in: parts[...], atOrAfter: timestamp, done)
    }

    private func findFirst(
        in parts: ArraySlice<Part>, atOrAfter timestamp: Int64, _ done: @escaping (Result<FoundRecord?, StorageError>) -> Void
    ) {
        guard let part = parts.first else { return done(.success(nil)) }
        search(part, { search throws(RecordLogError) in try search.firstRecord(atOrAfter: timestamp) }) { found in
            // The object's largest timestamp may be that of a deleted record.
            if case .success(nil) = found { findFirst(in: parts.dropFirst(), atOrAfter: timestamp, done) } else { done(found) }
        }
    }

    /// The first record with the largest timestamp.
    func findNewestRecord(done: @escaping (Result<FoundRecord?, StorageError>) -> Void) {
        search(.local, { search throws(RecordLogError) in try search.recordWithMaxTimestamp() }) { found in
            guard case .success(let local) = found else { return done(found) }
            findNewer(
                than: local, in: coldSegments.sorted { ($1.maxTimestamp, $0.baseOffset) < ($0.maxTimestamp, $1.baseOffset) }[...], done)
        }
    }

    /// - Parameter segments: sorted by largest timestamp, descending, and then by offset.
    private func findNewer(
        than best: FoundRecord?, in segments: ArraySlice<ArchivedSegment>, _ done: @escaping (Result<FoundRecord?, StorageError>) -> Void
    ) {
        guard let segment = segments.first, best.map({ ($0.timestamp, segment.baseOffset) < (segment.maxTimestamp, $0.offset) }) ?? true
        else { return done(.success(best)) }
        search(.archived(segment), { search throws(RecordLogError) in try search.recordWithMaxTimestamp() }) { found in
            guard case .success(let record) = found else { return done(found) }
            let better = [best, record].compactMap(\.self).min { ($1.timestamp, $0.offset) < ($0.timestamp, $1.offset) }
            findNewer(than: better, in: segments.dropFirst(), done)
        }
    }

    /// - Parameter mayRepeat: whether to try again after a failure, because segments may have been deleted meanwhile.
    private func search(
        _ part: Part, _ look: @escaping @Sendable (inout LogSearch) throws(RecordLogError) -> FoundRecord?, mayRepeat: Bool = true,
        _ done: @escaping (Result<FoundRecord?, StorageError>) -> Void
    ) {
        switch part {
        case .local:
            partition.runSearch(partition.log.searchByTime(), look) { found in
                if case .failure = found, mayRepeat { return search(part, look, mayRepeat: false, done) }
                done(found.mapError { StorageError($0) })
            }
        case .archived(let segment):
            partition.findOrDownload(segment) { copy in
                switch copy {
                case .failure(let error): done(.failure(error))
                case .success(let copy): partition.runSearch(partition.search(in: copy), look) { done($0.mapError { StorageError($0) }) }
                }
            }
        }
    }
}
