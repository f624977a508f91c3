import Environment
import KafkaRecords

/// Verifies successive batches of a segment file.
///
/// A batch's checksum does not cover its base offset or its leader epoch. The verifier checks the former against the neighbouring batches,
/// and the latter against the log's table of epochs.
struct BatchVerifier {
    private var scanner: BatchScanner
    private let path: String
    private var epochs: ArraySlice<EpochTable.Entry>
    private let outvoted: Range<Int64>?
    /// The end of the last verified batch, in bytes.
    private(set) var position: Int64
    /// The offset after the last verified batch.
    private(set) var offset: Int64

    /// Small enough to stay in the processor's cache between the read and the checksum.
    private static let chunkBytes: Int64 = 64 << 10
    static let outvotedReason = "most replicas have other records here"

    /// - Parameters:
    ///   - offset: the least offset that the batch at `position` may have.
    ///   - bytes: about how much will be verified.
    init(_ file: any DiskFile, of segment: SegmentReader, from position: Int64, offset: Int64, bytes: Int64 = .max) {
        scanner = BatchScanner(
            file, from: position, offset: offset, limit: segment.size, endOffset: segment.endOffset,
            chunkBytes: Int(min(bytes, Self.chunkBytes)))
        path = file.path
        epochs = segment.epochs.entries[...]
        outvoted = segment.outvoted
        self.position = position
        self.offset = offset
    }

    /// Verifies batches until `position` reaches `end`, or the end of the segment.
    mutating func verify(upTo end: Int64) throws(RecordLogError) {
        while position < end, try next() {}
    }

    /// Verifies one batch.
    /// - Returns: false at the end of the segment.
    mutating func next() throws(RecordLogError) -> Bool { try nextHeader() != nil }

    /// Verifies one batch.
    /// - Returns: nil at the end of the segment.
    mutating func nextHeader() throws(RecordLogError) -> RecordBatchHeader? {
        guard let frame = try scanner.next() else { return nil }
        let header = frame.header
        guard try scanner.checksum(of: frame) == header.crc else { throw damaged("the batch's checksum does not match") }
        // A base offset that has grown looks like a gap left by compaction, but the batch then overlaps the next one.
        if header.baseOffset > offset, let following = try scanner.nextBaseOffset(), following < header.nextOffset {
            throw damaged("the batch at offset \(header.baseOffset) overlaps the next one")
        }
        while let second = epochs.dropFirst().first, second.startOffset <= header.lastOffset { epochs.removeFirst() }
        if let epoch = epochs.first, epoch.startOffset <= header.lastOffset, epoch.epoch != header.partitionLeaderEpoch {
            throw damaged("the batch has leader epoch \(header.partitionLeaderEpoch) instead of \(epoch.epoch)")
        }
        if let outvoted, outvoted.contains(header.baseOffset) { throw damaged(Self.outvotedReason) }
        position = frame.end
        offset = header.nextOffset
        return header
    }

    private func damaged(_ reason: String) -> RecordLogError { .corrupt(file: path, position: position, offset: offset, reason: reason) }
}
