import Environment
import KafkaRecords

extension PartitionLog {
    /// Reads whole batches of one segment, starting with the batch that contains `offset`. Recent batches come from the tail cache. Older
    /// ones are returned as a file region.
    ///
    /// May block on the disk to find and verify them. A core uses ``readInMemory(from:upTo:maxBytes:minOneBatch:)`` instead, and falls back
    /// to a ``search(from:)`` on a worker thread.
    /// - Parameters:
    ///   - limit: return only batches that are entirely below this offset: the high watermark, or the last stable offset.
    ///   - maxBytes: the maximum total size.
    ///   - minOneBatch: return the first batch even if it exceeds `maxBytes` (KIP-74).
    /// - Returns: an empty read if there is nothing below the limit.
    /// - Throws: ``RecordLogError/offsetOutOfRange(_:start:end:)`` if `offset` is below ``startOffset`` or above ``endOffset``.
    package func read(from offset: Int64, upTo limit: Int64, maxBytes: Int, minOneBatch: Bool) throws(RecordLogError) -> LogRead {
        if let read = try readInMemory(from: offset, upTo: limit, maxBytes: maxBytes, minOneBatch: minOneBatch) { return read }
        var search = search(from: offset)
        defer { adopt(search) }
        return try search.read(from: offset, upTo: min(limit, endOffset), maxBytes: maxBytes, minOneBatch: minOneBatch)
    }

    /// Like ``read(from:upTo:maxBytes:minOneBatch:)``, but never blocks. Nil if the records are not in the tail cache.
    package func readInMemory(
        from offset: Int64, upTo limit: Int64, maxBytes: Int, minOneBatch: Bool
    ) throws(RecordLogError) -> LogRead? {
        guard offset >= startOffset, offset <= endOffset else {
            throw .offsetOutOfRange(offset, start: startOffset, end: endOffset)
        }
        let limit = min(limit, endOffset)
        if offset >= limit { return .empty(at: offset) }
        // The cache cannot drop delayed batches that other replicas have outvoted.
        if tail.delayedByteCount > 0, segments.last?.outvoted != nil { return nil }
        return tail.read(from: offset, upTo: limit, maxBytes: max(0, maxBytes), minOneBatch: minOneBatch)
    }

    /// Creates a search for the batches from `offset`, or for the timestamp of the record there.
    /// - Parameter recentFrom: batches from this offset on were just appended. Those in the last segment are read without verification.
    package func search(from offset: Int64, recentFrom: Int64 = .max) -> LogSearch {
        let segment = segment(holding: offset)
        var search = LogSearch(segment.map { [$0] } ?? [], of: self)
        if let segment, segment === segments.last, segment.damage.isEmpty { search.segments[0].trustedFrom = recentFrom }
        search.hint = segment.flatMap { cursors.position(of: offset, in: $0.id) }
        return search
    }

    /// Creates a search by timestamp over all segments.
    package func searchByTime() -> LogSearch { LogSearch(segments, of: self) }

    /// Creates a search in the first few segments that end past `offset` and may have a record with at least this timestamp.
    /// - Returns: also the offset from which to search again if this search finds nothing; nil if it has all such segments.
    package func searchByTime(atOrAfter timestamp: Int64, from offset: Int64) -> (search: LogSearch, next: Int64?) {
        let segmentsMax = 4
        var skipped = 0
        for page in segmentPages.pages {
            guard page.endOffset <= offset || page.maxTimestamp < timestamp else { break }
            skipped += page.count
        }
        var found: [Segment] = []
        for segment in segments[skipped...] where segment.endOffset > offset && segment.maxTimestamp >= timestamp {
            guard found.count < segmentsMax else { return (LogSearch(found, of: self), found[segmentsMax - 1].endOffset) }
            found.append(segment)
        }
        return (LogSearch(found, of: self), nil)
    }

    /// Runs ``LogSearch/firstRecord(atOrAfter:)`` on the calling thread. Reads from the disk.
    package func firstRecord(atOrAfter timestamp: Int64) throws(RecordLogError) -> FoundRecord? {
        var search = searchByTime()
        defer { adopt(search) }
        return try search.firstRecord(atOrAfter: timestamp)
    }

    /// Runs ``LogSearch/recordWithMaxTimestamp()`` on the calling thread. Reads from the disk.
    package func recordWithMaxTimestamp() throws(RecordLogError) -> FoundRecord? {
        var search = searchByTime()
        defer { adopt(search) }
        return try search.recordWithMaxTimestamp()
    }

    /// Keeps the open files, indexes and read position of a search, to speed up the next one. Call it on the log's core.
    package func adopt(_ search: LogSearch) {
        guard search.isOfLog else { return }
        // A search by time has a reader for every segment, and each file that the log takes back costs a pass over the segments.
        for reader in search.segments where reader.wasSearched || reader.failure != nil { adopt(reader) }
        guard let (from, cursor) = search.ended, cursor.offset > startOffset else { return }
        cursors.moved(from: from, to: cursor)
    }
}
