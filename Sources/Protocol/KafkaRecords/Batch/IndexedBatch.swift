package import NIOCore

/// A batch's decompressed records with their positions, from which smaller batches can be cut without parsing them again.
package struct IndexedBatch: Sendable {
    private let batch: RecordBatch
    private let records: ByteBuffer
    /// In the order of their offsets.
    private let entries: [(offset: Int64, end: Int)]

    /// - Parameter limit: the maximum decompressed size of the records.
    /// - Throws: as ``RecordBatch/forEachRecord(limit:_:)``, and `.corrupt` for a wrong checksum, which an excerpt would hide.
    package init(_ batch: RecordBatch, limit: Int) throws(RecordsError) {
        guard batch.hasValidChecksum else { throw .corrupt("A record batch does not match its checksum") }
        let records = try batch.decompressedRecords(limit: limit)
        var entries: [(offset: Int64, end: Int)] = []
        try records.withBytes { (bytes) throws(RecordsError) in
            var reader = RecordReader(bytes)
            for _ in 0..<batch.header.recordCount {
                let fields = try reader.next()
                entries.append((batch.header.baseOffset &+ Int64(fields.offsetDelta), fields.headers.upperBound))
            }
            guard reader.isAtEnd else { throw RecordReader.tooManyBytes }
        }
        self.batch = batch
        self.records = records
        self.entries = entries
    }

    /// The memory that this keeps in use.
    package var byteCount: Int {
        batch.bytes.readableBytes + entries.count * 16 + (batch.header.codec == CompressionCodec.none ? 0 : records.readableBytes)
    }

    /// An uncompressed batch of the records at some offsets. As after compaction, it keeps the offset range of the original.
    ///
    /// - Parameter ranges: ascending, and without overlaps.
    /// - Returns: nil if they have no record; the original if that is no larger.
    package func excerpt(of ranges: [Range<Int64>]) -> ByteBuffer? {
        let parts = ranges.map { index(of: $0.lowerBound)..<index(of: $0.upperBound) }.filter { !$0.isEmpty }
        guard !parts.isEmpty else { return nil }
        let spans = parts.map { ($0.lowerBound == 0 ? 0 : entries[$0.lowerBound - 1].end)..<entries[$0.upperBound - 1].end }
        let size = spans.reduce(RecordBatchHeader.byteCount) { $0 + $1.count }
        guard size < batch.bytes.readableBytes else { return batch.bytes }

        var excerpt = ByteBuffer()
        excerpt.reserveCapacity(size)
        batch.bytes.withUnsafeReadableBytes { _ = excerpt.writeBytes($0.at(0..<RecordBatchHeader.byteCount)) }
        records.withUnsafeReadableBytes { bytes in
            for span in spans { excerpt.writeBytes(bytes.at(span)) }
        }
        // RecordBatchHeader lists the positions of the fields.
        excerpt.setInteger(Int32(size - RecordBatchHeader.prefixByteCount), at: 8)
        excerpt.setInteger(batch.header.attributes.rawValue & ~RecordBatchAttributes.codecBits, at: 21)
        excerpt.setInteger(Int32(parts.reduce(0) { $0 + $1.count }), at: 57)
        let checksum = excerpt.withUnsafeReadableBytes { RecordBatchHeader.checksum(of: $0) }
        excerpt.setInteger(checksum, at: 17)
        return excerpt
    }

    /// The first entry at or after an offset.
    private func index(of offset: Int64) -> Int {
        var low = 0
        var high = entries.count
        while low < high {
            let middle = (low + high) / 2
            if entries[middle].offset >= offset { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
