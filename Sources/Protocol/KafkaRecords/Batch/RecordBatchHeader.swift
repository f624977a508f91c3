public import NIOCore

/// The first 61 bytes of a record batch of magic 2 (KIP-98), big-endian:
///
///     0 baseOffset 8 | 8 batchLength 4 | 12 partitionLeaderEpoch 4 | 16 magic 1 | 17 crc 4 | 21 attributes 2 | 23 lastOffsetDelta 4
///     27 baseTimestamp 8 | 35 maxTimestamp 8 | 43 producerId 8 | 51 producerEpoch 2 | 53 baseSequence 4 | 57 recordCount 4 | 61 records
///
/// Parsing checks that the lengths and counts are consistent, so their sums cannot overflow. `ProducedRecords` applies stricter rules to
/// batches from clients. The checksum does not cover the base offset and the leader epoch, and they may have any value.
public struct RecordBatchHeader: Hashable, Sendable {
    public var baseOffset: Int64
    /// The size of the batch after this field: 12 bytes less than ``sizeInBytes``.
    public private(set) var batchLength: Int32
    public var partitionLeaderEpoch: Int32
    /// The stored CRC-32C of the bytes from the attributes to the end of the batch.
    public private(set) var crc: UInt32
    public private(set) var attributes: RecordBatchAttributes
    /// The last offset minus the base offset. It exceeds ``recordCount`` - 1 only if compaction has removed records.
    public private(set) var lastOffsetDelta: Int32
    /// The base of the records' timestamp deltas, in milliseconds since the epoch; -1 for none. With ``hasDeleteHorizon``, that horizon.
    public private(set) var baseTimestamp: Int64
    public private(set) var maxTimestamp: Int64
    /// -1 if the producer is not idempotent.
    public private(set) var producerID: Int64
    public private(set) var producerEpoch: Int16
    /// Sequence number of the first record; -1 if the producer is not idempotent.
    public private(set) var baseSequence: Int32
    public private(set) var recordCount: Int32

    /// Bytes of the header.
    public static let byteCount = 61
    /// The size of the base offset and length fields, which ``batchLength`` excludes.
    public static let prefixByteCount = 12
    /// The minimum size of a record: one byte each for its length, attributes, two deltas, two null lengths and header count.
    static let recordBytesMin = 7

    /// Parses and validates a header. The rest of the batch may be missing.
    ///
    /// - Parameter bytes: begins with the batch. Further bytes are ignored.
    /// - Throws: ``RecordsError/incomplete(needed:)`` for fewer than 61 bytes, `.corrupt` for another magic or an impossible length,
    ///   `.invalid` for inconsistent counts.
    public init(parsing bytes: UnsafeRawBufferPointer) throws(RecordsError) {
        guard bytes.count >= Self.byteCount else { throw .incomplete(needed: Self.byteCount) }
        let magic = bytes.int8(at: 16)
        guard magic == 2 else { throw .corrupt("Invalid magic found in record: \(magic)") }
        baseOffset = bytes.int64(at: 0)
        batchLength = bytes.int32(at: 8)
        partitionLeaderEpoch = bytes.int32(at: 12)
        crc = UInt32(bitPattern: bytes.int32(at: 17))
        attributes = RecordBatchAttributes(rawValue: bytes.int16(at: 21))
        lastOffsetDelta = bytes.int32(at: 23)
        baseTimestamp = bytes.int64(at: 27)
        maxTimestamp = bytes.int64(at: 35)
        producerID = bytes.int64(at: 43)
        producerEpoch = bytes.int16(at: 51)
        baseSequence = bytes.int32(at: 53)
        recordCount = bytes.int32(at: 57)

        guard batchLength >= Int32(Self.byteCount - Self.prefixByteCount) else {
            throw .corrupt("A record batch of length \(batchLength) is too short for its header")
        }
        guard recordCount >= 0, lastOffsetDelta >= 0, Int64(recordCount) <= Int64(lastOffsetDelta) + 1 else {
            throw .invalid("A record batch of \(recordCount) records with last offset delta \(lastOffsetDelta)")
        }
        if attributes.codec == CompressionCodec.none, Int(recordCount) * Self.recordBytesMin > sizeInBytes - Self.byteCount {
            throw .invalid("A record batch of \(sizeInBytes) bytes cannot hold \(recordCount) records")
        }
    }

    /// Reads and checks the header of the batch at `index` (absolute; the reader index if nil). The rest of the batch need not be there.
    ///
    /// - Throws: as ``init(parsing:)``.
    public init(parsing buffer: ByteBuffer, at index: Int? = nil) throws(RecordsError) {
        let start = index ?? buffer.readerIndex
        guard start >= buffer.readerIndex, start <= buffer.writerIndex else { throw .incomplete(needed: Self.byteCount) }
        self = try buffer.withBytes { (bytes) throws(RecordsError) in
            try RecordBatchHeader(parsing: UnsafeRawBufferPointer(rebasing: bytes[(start - buffer.readerIndex)...]))
        }
    }
}

extension RecordBatchHeader {
    /// Bytes of the whole batch, header included.
    public var sizeInBytes: Int { Int(batchLength) + Self.prefixByteCount }

    /// Nil for an unknown codec.
    public var codec: CompressionCodec? { attributes.codec }
    public var timestampType: TimestampType { attributes.timestampType }
    public var isTransactional: Bool { attributes.isTransactional }
    public var isControl: Bool { attributes.isControl }
    public var hasDeleteHorizon: Bool { attributes.hasDeleteHorizon }
    /// Whether the batch has a producer id, and therefore sequence numbers (KIP-98).
    public var isIdempotent: Bool { producerID >= 0 }

    /// Wraps around if the base offset, which no checksum covers, is near `Int64.max`.
    public var lastOffset: Int64 { baseOffset &+ Int64(lastOffsetDelta) }
    /// The offset after the batch.
    public var nextOffset: Int64 { lastOffset &+ 1 }
    /// The sequence number of the last record; -1 if the producer is not idempotent. Sequence numbers wrap to 0 after `Int32.max`.
    public var lastSequence: Int32 {
        guard baseSequence >= 0 else { return -1 }
        return Int32(truncatingIfNeeded: (Int64(baseSequence) + Int64(lastOffsetDelta)) & Int64(Int32.max))
    }
}

extension RecordBatchHeader {
    /// Whether `records` begins with a transactional batch of magic 2. Reads only the magic and the attributes, and validates nothing.
    public static func isTransactional(peeking records: ByteBuffer) -> Bool {
        records.withUnsafeReadableBytes { bytes in
            guard bytes.count >= attributesEnd, bytes.int8(at: 16) == 2 else { return false }
            return RecordBatchAttributes(rawValue: bytes.int16(at: 21)).isTransactional
        }
    }

    private static let attributesEnd = 23
}
