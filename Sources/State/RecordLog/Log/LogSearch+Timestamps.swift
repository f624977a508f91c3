import Environment
import KafkaRecords
import NIOCore

extension LogSearch {
    /// The first record, by offset, whose timestamp is at or after `timestamp` (ListOffsets by time).
    ///
    /// - Returns: nil if there is none. The record may be past the high watermark, which only the caller knows.
    package mutating func firstRecord(atOrAfter timestamp: Int64) throws(RecordLogError) -> FoundRecord? {
        for number in segments.indices where segments[number].maxTimestamp >= timestamp {
            let segment = segments[number]
            let startOffset = startOffset
            let batchBytesMax = batchBytesMax
            let found = try segments[number].searching { index, file throws(RecordLogError) -> FoundRecord? in
                var scanner = BatchScanner(file, of: segment, from: index.floor(timestamp: timestamp))
                while let frame = try scanner.next() {
                    guard frame.header.maxTimestamp >= timestamp, frame.header.nextOffset > startOffset else { continue }
                    if let found = try frame.firstRecord(atOrAfter: timestamp, from: startOffset, bytesMax: batchBytesMax, of: file) {
                        return found
                    }
                }
                return nil
            }
            if let found { return found }
        }
        return nil
    }

    /// The first readable record with the largest timestamp (ListOffsets -3, KIP-734). If no record has a timestamp, this is the first
    /// record, as in Kafka.
    ///
    /// - Returns: nil if there is no record.
    package mutating func recordWithMaxTimestamp() throws(RecordLogError) -> FoundRecord? {
        var newest: Int64 = -1
        for number in segments.indices {
            let segment = segments[number]
            // The segment's maximum timestamp may belong to a record below the log start offset.
            let isWhole = segment.maxTimestampOffset >= startOffset
            let timestamp = isWhole || segment.maxTimestamp <= newest ? segment.maxTimestamp : try readableMaxTimestamp(of: number)
            newest = max(newest, timestamp)
        }
        return try firstRecord(atOrAfter: newest >= 0 ? newest : .min)
    }

    /// The largest timestamp among a segment's records at or after the log start offset; -1 for none.
    private mutating func readableMaxTimestamp(of number: Int) throws(RecordLogError) -> Int64 {
        let segment = segments[number]
        let startOffset = startOffset
        let batchBytesMax = batchBytesMax
        return try segments[number].searching { index, file throws(RecordLogError) in
            guard let first = try segment.batch(at: startOffset, index, file) else { return -1 }
            var newest: Int64 = -1
            if first.header.baseOffset < startOffset {
                try first.open(file) { (batch) throws(RecordsError) in
                    try batch.forEachRecord(limit: batchBytesMax) { record in
                        if record.offset >= startOffset { newest = max(newest, record.timestamp) }
                        return true
                    }
                }
            } else {
                newest = first.header.maxTimestamp
            }
            var scanner = BatchScanner(file, of: segment, from: first.end, offset: first.header.nextOffset)
            while let frame = try scanner.next() { newest = max(newest, frame.header.maxTimestamp) }
            return newest
        }
    }
}

extension BatchScanner.Frame {
    fileprivate func firstRecord(
        atOrAfter timestamp: Int64, from startOffset: Int64, bytesMax: Int, of file: any DiskFile
    ) throws(RecordLogError) -> FoundRecord? {
        let epoch = header.partitionLeaderEpoch
        var found: TimestampedOffset?
        let isOpen = try open(file) { (batch) throws(RecordsError) in
            found = try batch.firstRecord(atOrAfter: timestamp, from: startOffset, limit: bytesMax)
        }
        if !isOpen {
            return FoundRecord(offset: max(header.baseOffset, startOffset), timestamp: header.maxTimestamp, leaderEpoch: epoch)
        }
        return found.map { FoundRecord(offset: $0.offset, timestamp: $0.timestamp, leaderEpoch: epoch) }
    }

    /// Reads and verifies the batch, and passes it to `look`.
    ///
    /// - Returns: false if the batch exceeds the decompression limit. The caller must then make do with its header.
    @discardableResult
    fileprivate func open(
        _ file: any DiskFile, _ look: (RecordBatch) throws(RecordsError) -> Void
    ) throws(RecordLogError) -> Bool {
        let bytes = try SegmentRegion(file: file, position: position, count: size).readBytes()
        do throws(RecordsError) {
            let batch = try RecordBatch(parsing: bytes)
            guard batch.hasValidChecksum else { throw .corrupt("the batch's checksum does not match") }
            try look(batch)
            return true
        } catch {
            if case .tooLarge = error { return false }
            throw .corrupt(file: file.path, position: position, offset: header.baseOffset, reason: "\(error)")
        }
    }
}

/// A record found by its timestamp.
package struct FoundRecord: Hashable, Sendable {
    package var offset: Int64
    /// Milliseconds since the epoch.
    package var timestamp: Int64
    /// The epoch of the leader that wrote the record.
    package var leaderEpoch: Int32

    package init(offset: Int64, timestamp: Int64, leaderEpoch: Int32) {
        self.offset = offset
        self.timestamp = timestamp
        self.leaderEpoch = leaderEpoch
    }
}
