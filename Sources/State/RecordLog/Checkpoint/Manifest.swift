import KafkaRecords

/// The state of a partition's log at a checkpoint. Every segment that it lists is durable before the manifest is written.
struct Manifest: Hashable, Sendable {
    struct SegmentEntry: Hashable, Sendable {
        var id: SegmentID
        var endOffset: Int64
        /// Bytes of the file that belong to the log and are durable.
        var size: Int64
        var firstTimestamp: Int64
        var maxTimestamp: Int64
        var maxTimestampOffset: Int64
    }

    var applied: AppliedPosition
    var startOffset: Int64
    var endOffset: Int64
    var segments: [SegmentEntry]
    var epochs: EpochTable
    var marks: AppliedMarks
    /// Opaque state that the log's owner needs to resume from this checkpoint, such as producer state.
    var ownerState: [UInt8]
    /// See ``PartitionLog/cleanedUpTo``.
    var cleanedUpTo: Int64 = 0
    var hasHoles = false
}

extension Manifest.SegmentEntry {
    /// A segment without batches.
    init(_ id: SegmentID) {
        self.init(id: id, endOffset: id.baseOffset, size: 0, firstTimestamp: -1, maxTimestamp: -1, maxTimestampOffset: -1)
    }

    mutating func append(_ header: RecordBatchHeader) {
        if size == 0 { firstTimestamp = header.maxTimestamp }
        if header.maxTimestamp > maxTimestamp {
            maxTimestamp = header.maxTimestamp
            maxTimestampOffset = header.baseOffset
        }
        size += Int64(header.sizeInBytes)
        endOffset = header.nextOffset
    }
}
