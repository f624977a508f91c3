public import NIOCore

/// The record formats before KIP-98. A message set is a sequence of messages with this layout:
///
///     offset 8 | size 4 | crc 4 | magic 1 | attributes 1 | timestamp 8 (magic 1 only) | key length 4, key | value length 4, value
///
/// Numbers are big-endian. The CRC-32 covers the magic and everything after it. A compressed set is the value of a wrapper message, which
/// has the offset of the last inner message. Inner offsets are absolute in magic 0, and relative in magic 1 (KIP-31).
public enum MessageSet {
    public enum Format: Int8, Sendable {
        /// Kafka 0.8 and 0.9: no timestamps.
        case magic0 = 0
        /// Kafka 0.10: timestamps (KIP-32), relative offsets in wrappers.
        case magic1 = 1
    }

    /// All messages, unwrapped, with absolute offsets. Keys and values are copies.
    ///
    /// - Parameters:
    ///   - set: complete messages of either format.
    ///   - limit: the maximum decompressed size of all wrappers together.
    /// - Throws: `.corrupt` for a wrong checksum or an impossible size, `.incomplete` for a truncated set, `.tooLarge` above the limit,
    ///   `.unsupportedCompression` for a codec that these formats lack, `.invalid` for anything else.
    public static func records(in set: ByteBuffer, limit: Int) throws(RecordsError) -> [Record] {
        var records: [Record] = []
        try MessageSetReader.visit(set, limit: limit) { (message, offset, timestamp) throws(RecordsError) in
            records.append(
                Record(
                    offset: offset, timestamp: timestamp, key: message.key.map { ByteBuffer(bytes: $0) },
                    value: message.value.map { ByteBuffer(bytes: $0) }))
        }
        return records
    }

    /// Converts a message set to one batch of magic 2, with consecutive offsets from 0 and the codec of the set's first wrapper.
    ///
    /// - Parameter limit: the maximum decompressed size of all wrappers together.
    /// - Returns: the batch, and the approximate uncompressed size of its records.
    /// - Throws: as ``records(in:limit:)``, and `.invalid` for a set without messages.
    static func upConverted(_ set: ByteBuffer, limit: Int) throws(RecordsError) -> (batch: ByteBuffer, recordBytes: Int) {
        var options = RecordBatchBuilder.Options()
        options.codec = try MessageSetReader.codec(of: set)
        var builder = RecordBatchBuilder(options, capacity: set.readableBytes)
        var count: Int32 = 0
        var recordBytes = 0
        try MessageSetReader.visit(set, limit: limit) { (message, _, timestamp) throws(RecordsError) in
            try builder.append(
                offsetDelta: count, timestamp: timestamp, key: message.key, value: message.value, headerCount: 0,
                headerBytes: UnsafeRawBufferPointer(start: nil, count: 0))
            count += 1
            recordBytes += LegacyMessage.sizeMin + (message.key?.count ?? 0) + (message.value?.count ?? 0)
        }
        return (try builder.finish(), recordBytes)
    }
}
