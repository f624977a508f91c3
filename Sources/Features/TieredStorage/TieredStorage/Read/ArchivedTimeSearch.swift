import ArchiveFormat
import RecordLog
import Storage

/// Finds archived records by timestamp. The image has each object's largest timestamp, so only few objects are downloaded.
struct ArchivedTimeSearch {
    typealias Completion = LogArchive.RecordCompletion

    let partition: PartitionState
    let cold: ColdSegments

    /// The objects with records that only the archive has.
    private var coldSegments: ArraySlice<ArchivedSegment> {
        partition.archive.segments.prefix { $0.baseOffset < partition.log.startOffset }
    }

    func findRecord(atOrAfter timestamp: Int64, done: @escaping Completion) {
        findFirst(in: coldSegments.filter { $0.maxTimestamp >= timestamp }, atOrAfter: timestamp, done)
    }

    private func findFirst(in segments: ArraySlice<ArchivedSegment>, atOrAfter timestamp: Int64, _ done: @escaping Completion) {
        guard let segment = segments.first else { return done(.success(nil)) }
        search(segment, { search throws(RecordLogError) in try search.firstRecord(atOrAfter: timestamp) }) { found in
            // The object's largest timestamp may be that of a deleted record.
            if case .success(nil) = found { findFirst(in: segments.dropFirst(), atOrAfter: timestamp, done) } else { done(found) }
        }
    }

    func findNewestRecord(besides local: FoundRecord?, done: @escaping Completion) {
        findNewer(than: local, in: coldSegments.sorted { ($1.maxTimestamp, $0.baseOffset) < ($0.maxTimestamp, $1.baseOffset) }[...], done)
    }

    /// - Parameter segments: sorted by largest timestamp, descending, and then by offset.
    private func findNewer(than best: FoundRecord?, in segments: ArraySlice<ArchivedSegment>, _ done: @escaping Completion) {
        guard let segment = segments.first, best.map({ ($0.timestamp, segment.baseOffset) < (segment.maxTimestamp, $0.offset) }) ?? true
        else { return done(.success(best)) }
        search(segment, { search throws(RecordLogError) in try search.recordWithMaxTimestamp() }) { found in
            guard case .success(let record) = found else { return done(found) }
            let better = [best, record].compactMap(\.self).min { ($1.timestamp, $0.offset) < ($0.timestamp, $1.offset) }
            findNewer(than: better, in: segments.dropFirst(), done)
        }
    }

    private func search(
        _ segment: ArchivedSegment, _ look: @escaping @Sendable (inout LogSearch) throws(RecordLogError) -> FoundRecord?,
        _ done: @escaping Completion
    ) {
        cold.findOrDownload(segment, at: nil, of: partition) { copy in
            switch copy {
            case .failure(let error): done(.failure(error))
            case .success(let copy): partition.runSearch(copy.search(for: partition), look) { done($0.mapError { StorageError($0) }) }
            }
        }
    }
}
