import KafkaRecords
import NIOCore

/// Checks and converts the records that pass between a source and its mirror.
enum MirroredBatches {
    /// A partition's entries need offsets whose first byte is zero. This leaves half of them for records after the promotion.
    static let offsetMax: Int64 = 1 << 55
    static let epochMax = Int32.max - (1 << 24)
    private static let magicPosition = 16

    /// Whether the records begin with a message of magic 0 or 1.
    static func isMessageSet(_ records: ByteBuffer) -> Bool {
        records.getInteger(at: records.readerIndex + magicPosition, as: UInt8.self).map { $0 < 2 } ?? false
    }

    /// Copies the complete batches out of a response, up to the first message of an old format. A slice would keep the whole response in
    /// memory for as long as its Raft entry.
    /// - Parameter epoch: that of the preceding batch. A log's epochs never fall, but a converted message has none.
    static func verified(_ records: ByteBuffer, after epoch: Int32) throws(RecordsError) -> [RecordBatch] {
        var rest = records
        var epoch = epoch
        var batches: [RecordBatch] = []
        while !isMessageSet(rest), let slice = try next(in: &rest) {
            let header = try RecordBatchHeader(parsing: slice)
            guard header.matchesChecksum(of: slice) else { throw .corrupt("the batch at offset \(header.baseOffset) has a wrong checksum") }
            guard header.baseOffset >= batches.last?.header.nextOffset ?? 0, header.baseOffset < offsetMax,
                header.partitionLeaderEpoch <= epochMax, header.isIdempotent || !header.isTransactional && !header.isControl
            else { throw .invalid("the batch at offset \(header.baseOffset) has an impossible offset, epoch or producer") }
            var bytes = ByteBufferAllocator().buffer(capacity: slice.readableBytes)
            bytes.writeImmutableBuffer(slice)
            epoch = max(epoch, header.partitionLeaderEpoch)
            RecordBatchHeader.patch(&bytes, baseOffset: header.baseOffset, leaderEpoch: epoch)
            let batch = try RecordBatch(parsing: bytes)
            if case .other(let type) = try batch.controlMarker() {
                throw .invalid("the batch at offset \(header.baseOffset) is a control record of the unknown type \(type)")
            }
            batches.append(batch)
        }
        return batches
    }

    /// The next batch or message; nil if it is incomplete, as the last one of a response may be.
    private static func next(in records: inout ByteBuffer) throws(RecordsError) -> ByteBuffer? {
        guard let length = records.getInteger(at: records.readerIndex + 8, as: Int32.self) else { return nil }
        guard length >= 14 else { throw .corrupt("a batch declares a length of \(length) bytes") }
        return records.readSlice(length: RecordBatchHeader.prefixByteCount + Int(length))
    }

    /// Converts the leading messages of magic 0 and 1 to batches with the same offsets, timestamps and codecs. Slow.
    /// - Parameters:
    ///   - offset: a compressed message may begin before it. Those records are left out.
    ///   - limit: the maximum decompressed size of one message.
    static func converted(_ records: ByteBuffer, from offset: Int64, limit: Int) throws(RecordsError) -> ByteBuffer {
        var rest = records
        var output = ByteBuffer()
        var builder = RecordBatchBuilder()
        while isMessageSet(rest), let message = try next(in: &rest) {
            let attributes = RecordBatchAttributes(rawValue: message.getInteger(at: magicPosition, as: Int16.self) ?? 0)
            for record in try MessageSet.records(in: message, limit: limit) where record.offset >= offset {
                var options = RecordBatchBuilder.Options()
                options.baseOffset = record.offset
                options.codec = attributes.codec ?? .none
                options.timestampType = attributes.timestampType
                if options.timestampType == .logAppendTime { options.maxTimestamp = record.timestamp }
                let current = builder.options
                if builder.isEmpty || record.offset - current.baseOffset != builder.recordCount || options.codec != current.codec
                    || options.maxTimestamp != current.maxTimestamp || builder.uncompressedByteCount >= 64 << 10
                {
                    if !builder.isEmpty { output.writeImmutableBuffer(try builder.finish()) }
                    builder = RecordBatchBuilder(options)
                }
                try builder.append(key: record.key, value: record.value, timestamp: record.timestamp)
            }
        }
        if !builder.isEmpty { output.writeImmutableBuffer(try builder.finish()) }
        return output
    }

    /// Whether compaction has removed no record from the batch.
    static func isComplete(_ header: RecordBatchHeader) -> Bool { header.recordCount - 1 == header.lastOffsetDelta }

    /// A valid batch without the mark of LogAppendTime, which Kafka rejects from a producer.
    static func asProduced(_ batch: ByteBuffer) -> ByteBuffer {
        guard let bits = batch.getInteger(at: batch.readerIndex + 21, as: Int16.self),
            RecordBatchAttributes(rawValue: bits).timestampType == .logAppendTime,
            let timestamp = batch.getInteger(at: batch.readerIndex + 35, as: Int64.self)
        else { return batch }
        var copy = batch
        copy.withUnsafeMutableReadableBytes { RecordBatchHeader.writeTimestamps(into: $0, type: .createTime, maxTimestamp: timestamp) }
        return copy
    }

    /// A stored batch as another idempotent producer would send it.
    static func reissued(_ batch: RecordBatch, producerID: Int64, sequence: Int32) -> ByteBuffer {
        var copy = batch.bytes.slice()
        RecordBatchHeader.patch(&copy, baseOffset: 0, leaderEpoch: -1)
        copy.setInteger(producerID, at: 43)
        copy.setInteger(Int16(0), at: 51)
        copy.setInteger(sequence, at: 53)
        copy.withUnsafeMutableReadableBytes {
            RecordBatchHeader.writeTimestamps(into: $0, type: .createTime, maxTimestamp: batch.header.maxTimestamp)
        }
        return copy
    }
}
