import ArchiveFormat
import RecordLog
import Storage

/// Finds archived records by timestamp. The image has each object's largest timestamp, so only few objects are downloaded.
struct ArchivedTimeSearch {
    typealias Completion = LogArchive.RecordCompletion

    let partition: PartitionState
    let cold: ColdSegments
    /// Only the archive has the records below this offset.
    private let localStart: Int64
    private let objects: ObjectList

    init(partition: PartitionState, cold: ColdSegments) {
        self.partition = partition
        self.cold = cold
        localStart = partition.log.startOffset
        objects = partition.archive.segments
    }

    /// - Parameter offset: the objects that end at or below it have no such record.
    func findRecord(atOrAfter timestamp: Int64, from offset: Int64 = .min, done: @escaping Completion) {
        let next = partition.lookUp { _ in
            try objects.first(from: offset, inPagesWhere: { $0.maxTimestamp >= timestamp }, where: { $0.maxTimestamp >= timestamp })
        }
        guard let next else { return done(.failure(.unreadableList)) }
        guard let segment = next, segment.baseOffset < localStart else { return done(.success(nil)) }
        search(segment, { search throws(RecordLogError) in try search.firstRecord(atOrAfter: timestamp) }) { found in
            // The object's largest timestamp may be that of a deleted record.
            if case .success(nil) = found { findRecord(atOrAfter: timestamp, from: segment.endOffset, done: done) } else { done(found) }
        }
    }

    /// - Parameter previous: the object that was searched last.
    func findNewestRecord(besides best: FoundRecord?, after previous: ArchivedSegment? = nil, done: @escaping Completion) {
        let next = partition.lookUp { _ in try objects.newest(below: localStart, after: previous) }
        guard let next else { return done(.failure(.unreadableList)) }
        guard let segment = next, best.map({ ($0.timestamp, segment.baseOffset) < (segment.maxTimestamp, $0.offset) }) ?? true
        else { return done(.success(best)) }
        search(segment, { search throws(RecordLogError) in try search.recordWithMaxTimestamp() }) { found in
            guard case .success(let record) = found else { return done(found) }
            let better = [best, record].compactMap(\.self).min { ($1.timestamp, $0.offset) < ($0.timestamp, $1.offset) }
            findNewestRecord(besides: better, after: segment, done: done)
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
