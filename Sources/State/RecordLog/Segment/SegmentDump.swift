package import Environment
package import KafkaRecords

/// Iterates over all batches of a segment file and verifies their checksums, for `martlet dump segment` and to verify a log.
package struct SegmentDump {
    /// One batch of the file.
    package struct Batch: Sendable {
        /// Bytes from the beginning of the file.
        package let position: Int64
        package let header: RecordBatchHeader
        package let checksumHolds: Bool
    }

    private var scanner: BatchScanner

    /// - Parameters:
    ///   - size: bytes of the file that belong to the segment; nil for all.
    ///   - baseOffset: the lowest offset that the first batch may have.
    ///   - endOffset: the offset after the last batch, if known.
    package init(_ file: any DiskFile, size: Int64? = nil, baseOffset: Int64 = 0, endOffset: Int64 = .max) throws(RecordLogError) {
        let all = try onDisk { () throws(DiskError) in try file.size() }
        // Do not clamp `size` to the file's size: the scan must detect missing bytes.
        let limit = size ?? all
        scanner = BatchScanner(file, from: 0, offset: baseOffset, limit: limit, endOffset: endOffset, chunkBytes: 64 << 10)
    }

    /// The next batch; nil at the end.
    ///
    /// - Throws: ``RecordLogError/corrupt(file:position:offset:reason:)`` if no batch begins where the last one ended.
    package mutating func next() throws(RecordLogError) -> Batch? {
        guard let frame = try scanner.next() else { return nil }
        return Batch(position: frame.position, header: frame.header, checksumHolds: try scanner.checksum(of: frame) == frame.header.crc)
    }
}
