package import Environment
import KafkaRecords
import NIOCore

/// A search in a log's files. It is created on the log's core, and runs on another thread because it blocks on the disk. Afterwards,
/// ``PartitionLog/adopt(_:)`` keeps the indexes and positions that it found.
///
/// The search sees the log as of its creation. It may fail on a segment that was deleted since, so after an error the caller must check
/// ``isOutdated(in:)``.
package struct LogSearch: Sendable {
    var segments: [SegmentReader]
    /// The first offset that can be read.
    let startOffset: Int64
    /// See ``RecordLogLimits/searchBytesMax``.
    let batchBytesMax: Int
    /// The file position of the requested batch, if an earlier read ended there.
    var hint: Int64?
    /// False if the segment is not part of the log, which then has nothing to adopt.
    private(set) var isOfLog = true
    /// The offset that the last read started from, and where it ended.
    private(set) var ended: (from: Int64, at: ReadCursors.Cursor)?

    init(_ segments: [Segment], of log: PartitionLog) {
        self.segments = segments.map { SegmentReader($0, of: log) }
        startOffset = log.startOffset
        batchBytesMax = log.configuration.limits.searchBytesMax
    }

    /// Creates a search in a segment that is not part of the log, such as the local copy of an archived object.
    package init(
        _ file: any DiskFile, of disk: any Disk, offsets: Range<Int64>, size: Int64, index: SegmentIndex, startOffset: Int64,
        batchBytesMax: Int
    ) {
        segments = [SegmentReader(file, of: disk, offsets: offsets, size: size, index: index)]
        self.startOffset = startOffset
        self.batchBytesMax = batchBytesMax
        isOfLog = false
    }

    /// Whether one of the segments was deleted or replaced since the search was created. A failure then says nothing about the log.
    package func isOutdated(in log: PartitionLog) -> Bool { isOfLog && segments.contains { log.segment($0.id) == nil } }

    /// Releases the log's files while the search is not running. It opens them again when it runs.
    package mutating func closeFiles() {
        for index in segments.indices where isOfLog { segments[index].closeFile() }
    }

    /// Releases the log's files and records. The search can then only be adopted.
    package mutating func finish() {
        for index in segments.indices where isOfLog { segments[index].finish() }
    }

    /// See ``PartitionLog/read(from:upTo:maxBytes:minOneBatch:)``.
    package mutating func read(from offset: Int64, upTo limit: Int64, maxBytes: Int, minOneBatch: Bool) throws(RecordLogError) -> LogRead {
        guard !segments.isEmpty, offset < limit else { return .empty(at: offset) }
        let maxBytes = max(0, maxBytes)
        let hint = hint
        let segment = segments[0]
        // The batches before known damage are served.
        let intactEnd = segment.damagedOffsets.filter { $0 > offset }.min() ?? .max
        let found = try segments[0].searching {
            index, file throws(RecordLogError) -> (first: BatchScanner.Frame, end: Int64, next: Int64, file: any DiskFile)? in
            guard let first = try segment.batch(at: offset, hint: hint, index, file) else { return nil }
            guard first.header.nextOffset <= limit else {
                // An empty result means that there is no record below the limit, so it must not be based on a damaged header.
                try segment.verify(first, in: file)
                return nil
            }
            guard first.size <= maxBytes || minOneBatch else { return nil }
            let (end, next) = try segment.end(ofReadFrom: first, upTo: min(limit, intactEnd), maxBytes: maxBytes, index, file)
            return (first, end, next, file)
        }
        guard let (first, end, next, file) = found else { return .empty(at: offset) }
        try segments[0].verify(from: first, upTo: end, in: file)
        ended = (offset, ReadCursors.Cursor(segment: segment.id, offset: next, position: end))
        let region = SegmentRegion(file: file, position: first.position, count: Int(end - first.position))
        return LogRead(baseOffset: first.header.baseOffset, nextOffset: next, byteCount: region.count, body: .file(region))
    }

    /// See ``PartitionLog/time(ofRecordAt:readingFiles:)``. If markers end the segment but not the log, the last one supplies the time.
    package mutating func time(ofRecordAt offset: Int64, logEnd: Int64) throws(RecordLogError) -> RecordTime? {
        guard !segments.isEmpty else { return nil }
        let segment = segments[0]
        return try segments[0].searching { index, file throws(RecordLogError) -> RecordTime? in
            guard var batch = try segment.batch(at: offset, index, file) else { return nil }
            var scanner = BatchScanner(file, of: segment, from: batch.end, offset: batch.header.nextOffset)
            var skipped = 0
            while batch.header.isControl, skipped < RecordTime.skippedMarkersMax {
                guard batch.header.nextOffset < logEnd else { return .onlyMarkers }
                guard let next = try scanner.next() else { break }
                batch = next
                skipped = skipped + 1
            }
            return batch.header.time(at: offset)
        }
    }
}

extension SegmentReader {
    /// The file position and the offset at which a read that starts with `first` ends.
    fileprivate func end(
        ofReadFrom first: BatchScanner.Frame, upTo limit: Int64, maxBytes: Int, _ index: SegmentIndex, _ file: any DiskFile
    ) throws(RecordLogError) -> (Int64, Int64) {
        var end = first.end
        var next = first.header.nextOffset
        let endMax = first.position + Int64(maxBytes)
        if size <= endMax && endOffset <= limit { return (size, endOffset) }
        guard end < endMax else { return (end, next) }
        // Use the index to skip close to the end, then scan batch by batch.
        if let hint = index.floor(position: endMax, relativeOffset: limit - baseOffset), Int64(hint.position) > end {
            end = Int64(hint.position)
            next = baseOffset + Int64(hint.relativeOffset)
        }
        var scanner = BatchScanner(file, of: self, from: end, offset: next)
        while scanner.position < endMax, next < limit, let frame = try scanner.next(), frame.end <= endMax, frame.header.nextOffset <= limit
        {
            end = frame.end
            next = frame.header.nextOffset
        }
        return (end, next)
    }
}
