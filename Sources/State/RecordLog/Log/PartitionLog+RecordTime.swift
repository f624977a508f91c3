import KafkaRecords

/// A record's timestamp, or an approximation of it.
package struct RecordTime: Hashable, Sendable {
    /// Milliseconds since the epoch; -1 if the record has no timestamp.
    package var milliseconds: Int64
    /// False if the timestamp belongs to an earlier record of the same segment.
    package var isExact: Bool

    /// Only transaction markers follow the offset so far. The time is in the future, so its age counts as 0.
    package static let onlyMarkers = RecordTime(milliseconds: .max, isExact: false)
    /// A lookup skips this many markers in a row, and then takes the next batch as it is.
    static let skippedMarkersMax = 256

    package init(milliseconds: Int64, isExact: Bool) {
        self.milliseconds = milliseconds
        self.isExact = isExact
    }
}

extension PartitionLog {
    /// The timestamp of the first record at or after `offset`. Only the batch header is read, so a record in the middle of a batch gets the
    /// batch's maximum timestamp. Transaction markers are skipped, because no consumer reads them.
    ///
    /// - Parameter readingFiles: whether a few kB may be read from the disk if the batch is not in memory. If false, the segment's index
    ///   supplies the timestamp of an earlier record.
    /// - Returns: nil if there is no such record.
    package func time(ofRecordAt offset: Int64, readingFiles: Bool) throws(RecordLogError) -> RecordTime? {
        let offset = max(offset, startOffset)
        guard offset < endOffset else { return nil }
        if let time = tail.time(ofRecordAt: offset, logEnd: endOffset) { return time }
        guard let segment = segment(holding: offset) else { return nil }
        guard readingFiles else { return RecordTime(milliseconds: segment.timeNotAfter(offset), isExact: false) }
        var search = search(from: offset)
        defer { adopt(search) }
        return try search.time(ofRecordAt: offset, logEnd: endOffset)
    }
}

extension TailCache {
    /// Nil if the record is not in memory.
    fileprivate func time(ofRecordAt start: Int64, logEnd: Int64) -> RecordTime? {
        var offset = start
        var skipped = 0
        while let header = header(ofBatchAt: offset) {
            guard header.isControl, skipped < RecordTime.skippedMarkersMax else { return header.time(at: offset) }
            guard header.nextOffset < logEnd else { return .onlyMarkers }
            offset = header.nextOffset
            skipped += 1
        }
        return nil
    }
}

extension RecordBatchHeader {
    func time(at offset: Int64) -> RecordTime {
        // Compaction may have replaced the first timestamp with a delete horizon, which is in the future.
        let isFirst = offset <= baseOffset && timestampType == .createTime && !hasDeleteHorizon
        return RecordTime(milliseconds: isFirst ? baseTimestamp : maxTimestamp, isExact: true)
    }
}

extension Segment {
    /// The timestamp of a record at or before `offset`, without reading from the disk.
    fileprivate func timeNotAfter(_ offset: Int64) -> Int64 {
        let before = index?.floor(relativeOffset: offset - baseOffset)?.maxTimestampBefore ?? -1
        return before >= 0 ? before : firstTimestamp
    }
}
