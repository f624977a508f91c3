public import NIOCore

/// Validates the `records` field of a partition in a Produce request.
///
/// It accepts and rejects the same data as Kafka 4.2, with the same error codes. Where Kafka leaks an exception as code -1, this returns a
/// specific code instead.
public enum ProducedRecords {
    /// Validates the records, and returns the single batch to store.
    ///
    /// A valid batch of magic 2 is normally returned as an unmodified slice of `records`, with base offset 0 and the leader epoch that the
    /// client sent. Message sets of magic 0 and 1 (Produce v0-v2) are converted to one batch. A batch is copied only if:
    /// - the topic uses LogAppendTime, or the header's maximum timestamp or timestamp type is wrong;
    /// - the topic requires a different codec;
    /// - some clients could not read it, because its records are out of order or Kafka's Java client does not support its framing.
    ///
    /// The caller must do the checks that need state: sequence numbers, transactions, and whether the client may use them.
    ///
    /// - Parameters:
    ///   - records: the content of the field.
    ///   - version: the version of the Produce request.
    ///   - policy: the topic's settings.
    ///   - now: milliseconds since the epoch. With LogAppendTime, it becomes the records' timestamp.
    /// - Throws: the error to return to the client; see ``RecordsError/errorCode``.
    public static func accept(
        _ records: ByteBuffer, version: Int16, policy: TopicRecordPolicy, now: Int64
    ) throws(RecordsError) -> RecordBatch {
        var allowance = ValidationAllowance.unlimited
        guard let batch = try accept(records, version: version, policy: policy, now: now, within: &allowance) else {
            throw .tooLarge(size: records.readableBytes, limit: policy.batchBytesMax)
        }
        return batch
    }

    /// Like ``accept(_:version:policy:now:)``, with a bound on the work.
    /// - Returns: nil if the allowance ran out. The batch is then neither accepted nor rejected.
    public static func accept(
        _ records: ByteBuffer, version: Int16, policy: TopicRecordPolicy, now: Int64, within allowance: inout ValidationAllowance
    ) throws(RecordsError) -> RecordBatch? {
        guard allowance.take(records.readableBytes / ValidationAllowance.receivedBytesPerUnit) else { return nil }
        let magic = try magic(of: records)
        guard magic == 0 || magic == 1 else {
            return try stored(checkedBatch(records, version: version, policy: policy), policy: policy, now: now, &allowance)
        }
        guard version < 3 else {
            throw .misplaced("Produce requests with version \(version) are only allowed to contain record batches with magic version 2")
        }
        guard records.readableBytes <= policy.batchBytesMax else {
            throw .tooLarge(size: records.readableBytes, limit: policy.batchBytesMax)
        }
        // The conversion decompresses the messages and compresses them again.
        let cost = 1 + ValidationAllowance.compressionCost
        guard allowance.take(records.readableBytes) else { return nil }
        let converted = try allowance.attempt(limit: policy.decompressedBytesMax, cost: cost) { (limit) throws(RecordsError) in
            try MessageSet.upConverted(records, limit: limit)
        }
        guard let converted else { return nil }
        allowance.spend(cost * converted.recordBytes)
        return try stored(RecordBatch(parsing: converted.batch), policy: policy, now: now, &allowance)
    }

    /// The size up to and including the magic byte, which has the same position in all formats.
    private static let magicEnd = 17
    /// The minimum length of a message of magic 0: checksum, magic, attributes and two lengths.
    private static let messageBytesMin: Int32 = 14

    private static func magic(of records: ByteBuffer) throws(RecordsError) -> Int8 {
        try records.withBytes { (bytes) throws(RecordsError) in
            guard !bytes.isEmpty else { throw .misplaced("A partition without records") }
            if bytes.count >= RecordBatchHeader.prefixByteCount {
                let length = bytes.int32(at: 8)
                guard length >= messageBytesMin else {
                    throw .corrupt("Record size \(length) is less than the minimum record overhead (\(messageBytesMin))")
                }
            }
            guard bytes.count >= magicEnd else { throw .incomplete(needed: magicEnd) }
            return bytes.int8(at: magicEnd - 1)
        }
    }

    /// Checks the header and the checksum.
    private static func checkedBatch(_ records: ByteBuffer, version: Int16, policy: TopicRecordPolicy) throws(RecordsError) -> RecordBatch {
        let batch: RecordBatch
        do throws(RecordsError) {
            batch = try RecordBatch(parsing: records)
        } catch .invalid(let contradiction) {
            // An inconsistent header may have been damaged in transit. Report it as corrupt if the checksum does not match either.
            throw hasValidChecksum(records) ? .invalid(contradiction) : .corrupt("Record is corrupt (\(contradiction))")
        }
        let header = batch.header
        guard header.sizeInBytes <= policy.batchBytesMax else { throw .tooLarge(size: header.sizeInBytes, limit: policy.batchBytesMax) }
        guard batch.hasValidChecksum else { throw .corrupt("Record is corrupt (stored crc = \(header.crc))") }
        // Like Kafka, ignore trailing bytes that are too few to include a magic byte.
        guard records.readableBytes - header.sizeInBytes < magicEnd else {
            throw .misplaced("Produce requests with version \(version) are only allowed to contain exactly one record batch per partition")
        }
        guard let codec = header.codec else { throw header.unknownCodec }
        guard codec != .zstd || version >= 7 else {
            throw .unsupportedCompression("Produce requests with version \(version) are not allowed to use ZStandard compression")
        }
        guard header.baseOffset == 0 else {
            throw .invalid("The baseOffset of the record batch should be 0, but it is \(header.baseOffset)")
        }
        guard header.recordCount > 0, header.lastOffsetDelta == header.recordCount - 1 else {
            throw .invalid("A record batch of \(header.recordCount) records with last offset delta \(header.lastOffsetDelta)")
        }
        guard !header.isControl else { throw .invalid("Clients are not allowed to write control records") }
        guard !header.isIdempotent || header.baseSequence >= 0 else {
            throw .invalid("Invalid sequence number \(header.baseSequence) in record batch with producerId \(header.producerID)")
        }
        return batch
    }

    /// Whether the first batch in `records` matches its checksum, even if its header is inconsistent. True for a truncated batch.
    private static func hasValidChecksum(_ records: ByteBuffer) -> Bool {
        records.withBytes { bytes in
            guard bytes.count >= RecordBatchHeader.byteCount else { return true }
            let size = Int(bytes.int32(at: 8)) + RecordBatchHeader.prefixByteCount
            guard size >= RecordBatchHeader.byteCount, size <= bytes.count else { return true }
            let crc = UInt32(bitPattern: bytes.int32(at: 17))
            return RecordBatchHeader.checksum(of: UnsafeRawBufferPointer(rebasing: bytes[..<size])) == crc
        }
    }

    /// Validates every record, and converts the batch to the form in which the topic stores it.
    private static func stored(
        _ batch: RecordBatch, policy: TopicRecordPolicy, now: Int64, _ allowance: inout ValidationAllowance
    ) throws(RecordsError) -> RecordBatch? {
        let header = batch.header
        guard let (payload, isReadByAll) = try unpacked(batch, policy, &allowance) else { return nil }
        let scan = try payload.withBytes { (bytes) throws(RecordsError) in
            try RecordScan(bytes, of: header, rules: RecordScan.Rules(policy, of: header, now: now))
        }

        let codec: CompressionCodec
        var level: Int32?
        switch policy.compression {
        case .producer: codec = header.codec ?? .none
        case .codec(let own, let ownLevel):
            codec = own
            level = ownLevel
        }
        let maxTimestamp = policy.timestampType == .logAppendTime ? now : scan.maxTimestamp

        if codec == header.codec, isReadByAll, scan.isInOrder {
            if header.timestampType == policy.timestampType, header.maxTimestamp == maxTimestamp { return batch }
            var bytes = ByteBuffer()
            bytes.writeImmutableBuffer(batch.bytes)
            bytes.withUnsafeMutableReadableBytes {
                RecordBatchHeader.writeTimestamps(into: $0, type: policy.timestampType, maxTimestamp: maxTimestamp)
            }
            return try RecordBatch(parsing: bytes)
        }

        guard allowance.take(payload.readableBytes * ValidationAllowance.compressionCost) else { return nil }
        let rebuilt = try rebuilt(header, records: payload, codec: codec, level: level, type: policy.timestampType, max: maxTimestamp)
        // Without a change of codec, allow for the overhead of reframing: the client's own batch was within the limit.
        let limit = codec == header.codec ? max(policy.batchBytesMax, header.sizeInBytes * 2) : policy.batchBytesMax
        guard rebuilt.header.sizeInBytes <= limit else { throw .tooLarge(size: rebuilt.header.sizeInBytes, limit: limit) }
        return rebuilt
    }

    /// Decompresses the records, up to the size that the declared record count allows. This bounds the cost of a batch that declares few
    /// records but expands to many bytes.
    private static func unpacked(
        _ batch: RecordBatch, _ policy: TopicRecordPolicy, _ allowance: inout ValidationAllowance
    ) throws(RecordsError) -> (records: ByteBuffer, isReadByAll: Bool)? {
        guard batch.header.codec != CompressionCodec.none else { return try batch.unpacked(limit: policy.decompressedBytesMax) }
        // Each record has a length prefix of up to five bytes.
        let ofRecords = Int(batch.header.recordCount) * (policy.decompressedRecordBytesMax + 5)
        // Charge for the input too: a decoder can spend time on input that produces no output.
        guard allowance.take(batch.header.sizeInBytes) else { return nil }
        do throws(RecordsError) {
            let unpacked = try allowance.attempt(limit: min(ofRecords, policy.decompressedBytesMax)) { (limit) throws(RecordsError) in
                try batch.unpacked(limit: limit)
            }
            guard let unpacked else { return nil }
            allowance.spend(unpacked.records.readableBytes)
            allowance.decompressedBytes += unpacked.records.readableBytes
            return unpacked
        } catch {
            if case .tooLarge = error, ofRecords < policy.decompressedBytesMax {
                throw RecordScan.tooLarge(limit: policy.decompressedRecordBytesMax)
            }
            throw error
        }
    }

    /// Builds a new batch from the same records, with consecutive offset deltas and the given codec.
    private static func rebuilt(
        _ header: RecordBatchHeader, records: ByteBuffer, codec: CompressionCodec, level: Int32?, type: TimestampType, max: Int64
    ) throws(RecordsError) -> RecordBatch {
        var options = RecordBatchBuilder.Options()
        options.codec = codec
        options.compressionLevel = level
        options.partitionLeaderEpoch = header.partitionLeaderEpoch
        options.timestampType = type
        options.maxTimestamp = max
        options.producerID = header.producerID
        options.producerEpoch = header.producerEpoch
        options.baseSequence = header.baseSequence
        options.isTransactional = header.isTransactional
        var builder = RecordBatchBuilder(options, capacity: RecordBatchHeader.byteCount + records.readableBytes)
        try records.withBytes { (bytes) throws(RecordsError) in
            var reader = RecordReader(bytes)
            for index in 0..<header.recordCount {
                let fields = try reader.next()
                // `RecordScan` has already ruled out malformed records and timestamp overflows.
                try builder.append(
                    offsetDelta: index, timestamp: header.baseTimestamp &+ fields.timestampDelta, key: fields.key.map { bytes.at($0) },
                    value: fields.value.map { bytes.at($0) }, headerCount: fields.headerCount, headerBytes: bytes.at(fields.headers))
            }
        }
        return try RecordBatch(parsing: builder.finish())
    }
}
