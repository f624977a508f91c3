/// Validates the records of a produced batch in one pass: each is well formed and follows the topic's rules, and their count matches the
/// header.
struct RecordScan {
    struct Rules {
        var requiresKeys: Bool
        var recordBytesMax: Int
        /// The allowed timestamps. Nil with LogAppendTime.
        var timestamps: ClosedRange<Int64>?

        init(_ policy: TopicRecordPolicy, of header: RecordBatchHeader, now: Int64) {
            requiresKeys = policy.requiresKeys
            // The limit guards against decompression bombs, so it does not apply to uncompressed batches.
            recordBytesMax = header.codec == CompressionCodec.none ? .max : policy.decompressedRecordBytesMax
            guard policy.timestampType == .createTime else { return }
            let (low, under) = now.subtractingReportingOverflow(max(0, policy.timestampBeforeMax))
            let (high, over) = now.addingReportingOverflow(max(0, policy.timestampAfterMax))
            timestamps = (under ? .min : low)...(over ? .max : high)
        }
    }

    private(set) var maxTimestamp = Int64.min
    /// Whether the records' offset deltas are 0, 1, 2, ...
    private(set) var isInOrder = true

    /// The maximum number of records reported for one batch, so that the response does not grow larger than the request.
    private static let faultsMax = 1000

    /// - Throws: `.invalid` for a malformed record or a wrong count; `.rejected` or `.timestampsOutOfRange` with the offending records.
    init(_ bytes: UnsafeRawBufferPointer, of header: RecordBatchHeader, rules: Rules) throws(RecordsError) {
        var reader = RecordReader(bytes)
        var keyless: [RecordFault] = []
        var untimely: [RecordFault] = []
        for index in 0..<header.recordCount {
            let fields = try reader.next()
            guard fields.byteCount <= rules.recordBytesMax else { throw Self.tooLarge(limit: rules.recordBytesMax) }
            guard fields.offsetDelta >= 0, fields.offsetDelta <= header.lastOffsetDelta else {
                throw .invalid("A record with offset delta \(fields.offsetDelta) in a batch that ends at \(header.lastOffsetDelta)")
            }
            if fields.offsetDelta != index { isInOrder = false }
            let (timestamp, overflow) = header.baseTimestamp.addingReportingOverflow(fields.timestampDelta)
            guard !overflow else { throw .invalid("A record's timestamp overflows a 64-bit integer") }
            maxTimestamp = max(maxTimestamp, timestamp)

            if rules.requiresKeys, fields.key == nil, keyless.count < Self.faultsMax {
                keyless.append(RecordFault(index: index, message: "Compacted topic cannot accept message without key"))
            }
            // -1 means that there is no timestamp.
            if let range = rules.timestamps, !range.contains(timestamp), timestamp != -1, untimely.count < Self.faultsMax {
                untimely.append(RecordFault(index: index, message: Self.untimely(timestamp, index: index, range: range)))
            }
        }
        guard reader.isAtEnd else { throw RecordReader.tooManyBytes }
        guard keyless.isEmpty else { throw .rejected(keyless) }
        guard untimely.isEmpty else { throw .timestampsOutOfRange(untimely) }
    }

    static func tooLarge(limit: Int) -> RecordsError {
        .invalid("A record has more than the \(limit) bytes that max.decompressed.message.bytes allows")
    }

    private static func untimely(_ timestamp: Int64, index: Int32, range: ClosedRange<Int64>) -> String {
        "Timestamp \(timestamp) of message with offset \(index) is out of range. "
            + "The timestamp should be within [\(range.lowerBound), \(range.upperBound)]"
    }
}
