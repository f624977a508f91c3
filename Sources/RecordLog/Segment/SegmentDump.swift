public import Environment
public import KafkaRecords

/// Goes through all batches of a segment file and checks each one's checksum: for `martlet dump segment`, and to verify a log.
public struct SegmentDump {
    /// One batch as it lies in the file.
    public struct Batch: Sendable {
        /// Bytes from the beginning of the file.
        public let position: Int64
        public let header: RecordBatchHeader
        public let checksumHolds: Bool
    }

    private var scanner: BatchScanner

    /// - Parameters:
    ///   - size: bytes of the file that belong to the segment; nil for all.
    ///   - baseOffset: the least offset of the first batch.
    ///   - endOffset: behind the last batch, if that is known.
    public init(_ file: any DiskFile, size: Int64? = nil, baseOffset: Int64 = 0, endOffset: Int64 = .max) throws(RecordLogError) {
        let all = try onDisk { () throws(DiskError) in try file.size() }
        // A size beyond the end is not cut down: that bytes are missing is to be found.
        let limit = size ?? all
        scanner = BatchScanner(file, from: 0, offset: baseOffset, limit: limit, endOffset: endOffset, chunkBytes: 64 << 10)
    }

    /// The next batch; nil at the end.
    ///
    /// - Throws: ``RecordLogError/corrupt(file:position:offset:reason:)`` if no batch begins where the last one ended.
    public mutating func next() throws(RecordLogError) -> Batch? {
        guard let frame = try scanner.next() else { return nil }
        return Batch(position: frame.position, header: frame.header, checksumHolds: try scanner.checksum(of: frame) == frame.header.crc)
    }
}
