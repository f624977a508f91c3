import Environment
import KafkaRecords
import NIOCore

/// A search in a log's files. It is taken on the log's core, runs on any thread, since it waits for the disk, and goes back to the log, which learns from it
/// where things lie (``PartitionLog/adopt(_:)``).
///
/// It finds what the log had when it was taken. Segments that are deleted meanwhile may be missing then: who gets an error looks at the log again.
public struct LogSearch: Sendable {
    var segments: [SegmentReader]
    /// The first offset that can be read.
    let startOffset: Int64
    /// See ``RecordLogLimits/searchBytesMax``.
    let batchBytesMax: Int
    /// Where the batch that is sought begins, if a read ended there.
    var hint: Int64?
    /// Whether the log can learn from it.
    private(set) var isOfLog = true
    /// Where a read ended.
    private(set) var ended: (from: Int64, at: ReadCursors.Cursor)?

    init(_ segments: [Segment], of log: PartitionLog) {
        self.segments = segments.map { SegmentReader($0, of: log) }
        startOffset = log.startOffset
        batchBytesMax = log.configuration.limits.searchBytesMax
    }

    /// In a segment that is none of the log's.
    init(_ reader: SegmentReader, startOffset: Int64, batchBytesMax: Int) {
        segments = [reader]
        self.startOffset = startOffset
        self.batchBytesMax = batchBytesMax
        isOfLog = false
    }

    /// See ``PartitionLog/read(from:upTo:maxBytes:minOneBatch:)``.
    public mutating func read(from offset: Int64, upTo limit: Int64, maxBytes: Int, minOneBatch: Bool) throws(RecordLogError) -> LogRead {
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
                // An empty result says that there is no record below the limit, so it must not rest on a damaged header.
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

    /// See ``PartitionLog/time(ofRecordAt:readingFiles:)``.
    public mutating func time(ofRecordAt offset: Int64) throws(RecordLogError) -> RecordTime? {
        guard !segments.isEmpty else { return nil }
        let segment = segments[0]
        return try segments[0].searching { index, file throws(RecordLogError) in
            try segment.batch(at: offset, index, file)?.header.time(at: offset)
        }
    }
}

extension SegmentReader {
    /// Where a read that begins with a batch ends: position and offset.
    fileprivate func end(
        ofReadFrom first: BatchScanner.Frame, upTo limit: Int64, maxBytes: Int, _ index: SegmentIndex, _ file: any DiskFile
    ) throws(RecordLogError) -> (Int64, Int64) {
        var end = first.end
        var next = first.header.nextOffset
        let endMax = first.position + Int64(maxBytes)
        if size <= endMax && endOffset <= limit { return (size, endOffset) }
        guard end < endMax else { return (end, next) }
        // The index brings us near the end; from there, batch by batch.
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
