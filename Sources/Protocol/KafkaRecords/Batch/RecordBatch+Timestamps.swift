/// A record's offset and timestamp (ListOffsets).
public struct TimestampedOffset: Hashable, Sendable {
    public var offset: Int64
    /// Milliseconds since the epoch.
    public var timestamp: Int64

    public init(offset: Int64, timestamp: Int64) {
        self.offset = offset
        self.timestamp = timestamp
    }
}

extension RecordBatch {
    /// The first record at or after `startOffset` whose timestamp is `timestamp` or later; nil if this batch has none.
    ///
    /// - Parameter limit: the maximum decompressed size of the records.
    /// - Throws: as ``forEachRecord(limit:_:)``.
    public func firstRecord(
        atOrAfter timestamp: Int64, from startOffset: Int64 = .min, limit: Int
    ) throws(RecordsError) -> TimestampedOffset? {
        guard header.maxTimestamp >= timestamp else { return nil }
        return try first(limit: limit) { $0.timestamp >= timestamp && $0.offset >= startOffset }
    }

    /// The first record that has the batch's largest timestamp; nil for a batch without records.
    ///
    /// - Parameter limit: the maximum decompressed size of the records.
    /// - Throws: as ``forEachRecord(limit:_:)``.
    public func recordOfMaxTimestamp(limit: Int) throws(RecordsError) -> TimestampedOffset? {
        var best: TimestampedOffset?
        try forEachRecord(limit: limit) { record in
            if best.map({ $0.timestamp < record.timestamp }) ?? true {
                best = TimestampedOffset(offset: record.offset, timestamp: record.timestamp)
            }
            // Stop at the first record that reaches the header's maximum timestamp.
            return record.timestamp < header.maxTimestamp
        }
        return best
    }

    private func first(limit: Int, where matches: (RecordView) -> Bool) throws(RecordsError) -> TimestampedOffset? {
        var found: TimestampedOffset?
        try forEachRecord(limit: limit) { record in
            guard matches(record) else { return true }
            found = TimestampedOffset(offset: record.offset, timestamp: record.timestamp)
            return false
        }
        return found
    }
}
