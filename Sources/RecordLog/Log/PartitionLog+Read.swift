import Environment
import KafkaRecords

extension PartitionLog {
    /// Whole batches from the one that holds `offset` on, of one segment: from memory if it is among the newest, else where they lie in a file.
    ///
    /// May read from the disk to find and verify them. Cores use ``readInMemory(from:upTo:maxBytes:minOneBatch:)``, and for the rest a
    /// ``search(from:)`` on a lane.
    /// - Parameters:
    ///   - limit: no batch that reaches to this offset or beyond: the high watermark, or the last stable offset.
    ///   - maxBytes: no more than this.
    ///   - minOneBatch: the first batch is given even if it alone has more bytes (KIP-74).
    /// - Returns: an empty read if there is nothing below the limit.
    /// - Throws: ``RecordLogError/offsetOutOfRange(_:start:end:)`` if `offset` is below ``startOffset`` or above ``endOffset``.
    public func read(from offset: Int64, upTo limit: Int64, maxBytes: Int, minOneBatch: Bool) throws(RecordLogError) -> LogRead {
        if let read = try readInMemory(from: offset, upTo: limit, maxBytes: maxBytes, minOneBatch: minOneBatch) { return read }
        var search = search(from: offset)
        defer { adopt(search) }
        return try search.read(from: offset, upTo: min(limit, endOffset), maxBytes: maxBytes, minOneBatch: minOneBatch)
    }

    /// The same without a look at the disk: nil if the records lie in a file.
    public func readInMemory(
        from offset: Int64, upTo limit: Int64, maxBytes: Int, minOneBatch: Bool
    ) throws(RecordLogError) -> LogRead? {
        guard offset >= startOffset, offset <= endOffset else {
            throw .offsetOutOfRange(offset, start: startOffset, end: endOffset)
        }
        let limit = min(limit, endOffset)
        if offset >= limit { return .empty(at: offset) }
        return tail.read(from: offset, upTo: limit, maxBytes: max(0, maxBytes), minOneBatch: minOneBatch)
    }

    /// For a read from an offset, or the time of its record.
    /// - Parameter recentFrom: the batches from this offset on were appended moments ago. Those in the last segment are read without verification.
    public func search(from offset: Int64, recentFrom: Int64 = .max) -> LogSearch {
        let segment = segment(holding: offset)
        var search = LogSearch(segment.map { [$0] } ?? [], of: self)
        if let segment, segment === segments.last, segment.damage.isEmpty { search.segments[0].trustedFrom = recentFrom }
        search.hint = segment.flatMap { cursors.position(of: offset, in: $0.id) }
        return search
    }

    /// For a record that is known by its time alone.
    public func searchByTime() -> LogSearch { LogSearch(segments, of: self) }

    /// The first record, by offset, whose timestamp is at or after `timestamp`; see ``LogSearch/firstRecord(atOrAfter:)``. Reads from the disk.
    public func firstRecord(atOrAfter timestamp: Int64) throws(RecordLogError) -> FoundRecord? {
        var search = searchByTime()
        defer { adopt(search) }
        return try search.firstRecord(atOrAfter: timestamp)
    }

    /// The first record that has the largest timestamp; see ``LogSearch/recordWithMaxTimestamp()``. Reads from the disk.
    public func recordWithMaxTimestamp() throws(RecordLogError) -> FoundRecord? {
        var search = searchByTime()
        defer { adopt(search) }
        return try search.recordWithMaxTimestamp()
    }

    /// Takes over what a search has learned of where things lie, so that the next one finds them at once. On the log's core.
    public func adopt(_ search: LogSearch) {
        guard search.isOfLog else { return }
        for reader in search.segments { adopt(reader) }
        guard let (from, cursor) = search.ended, cursor.offset > startOffset else { return }
        cursors.moved(from: from, to: cursor)
    }
}
