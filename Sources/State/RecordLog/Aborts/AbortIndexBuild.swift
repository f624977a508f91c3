import Environment
import KafkaRecords

/// Rebuilds a segment's ``AbortIndex`` from its batches. It continues into later segments until it has found the marker of every
/// transaction in the segment.
///
/// Created on the log's core. It runs in steps on a worker thread, so that it does not hold up other reads.
package struct AbortIndexBuild: Sendable {
    private let offsets: Range<Int64>
    /// Markers from this offset on are not needed.
    private let limit: Int64
    /// The segment that is being read, and those after it.
    private var segments: ArraySlice<SegmentReader>
    private var batches: BatchStream?
    private var scanner = AbortScanner()

    private static let stepBytes = 8 << 20

    /// Nil if the segment is no longer part of the log.
    package init?(_ file: AbortIndexFile, of log: PartitionLog, markersBelow limit: Int64) {
        guard let segment = log.segment(file.segment) else { return nil }
        offsets = segment.baseOffset..<segment.endOffset
        self.limit = limit
        let later = log.segments.filter { $0.baseOffset > segment.baseOffset && $0.baseOffset < limit }
        segments = ([segment] + later).map { SegmentReader($0, of: log) }[...]
    }

    /// Blocks.
    /// - Returns: nil if more steps are needed.
    package mutating func step() throws(RecordLogError) -> AbortIndex? {
        var bytes = 0
        while bytes < Self.stepBytes {
            guard var segment = segments.first, segment.baseOffset < offsets.upperBound || scanner.hasOpenTransactions else {
                return AbortIndex(offsets: offsets, completeBelow: scanner.hasOpenTransactions ? limit : .max, spans: scanner.spans)
            }
            if batches == nil { batches = try BatchStream(&segment) }
            guard let batch = try batches?.next() else {
                batches = nil
                segments = segments.dropFirst()
                continue
            }
            bytes += batch.header.sizeInBytes
            do throws(RecordsError) {
                try scanner.take(batch, markersOnly: segment.baseOffset >= offsets.upperBound)
            } catch {
                let file = "\(segment.directory)/\(SegmentFiles.log(segment.id))"
                throw .corrupt(file: file, position: -1, offset: batch.header.baseOffset, reason: "\(error)")
            }
        }
        return nil
    }
}
