import Environment
import KafkaRecords
import NIOCore

/// Consecutive entries of a log file. Each is a Protobuf message, after its length in four bytes.
struct ImportPiece {
    struct Entry: Hashable {
        var nanoseconds: Int64 = 0
        var offset: Int64 = 0
        /// SeaweedMQ does not tell empty from null.
        var key: ByteBuffer?
        var value: ByteBuffer?

        var identity: Identity {
            var hasher = Hasher()
            hasher.combine(key)
            hasher.combine(value)
            return Identity(nanoseconds: nanoseconds, content: hasher.finalize())
        }
    }

    /// Equal for the copies of a record, which have different offsets. It differs between processes.
    struct Identity: Hashable {
        var nanoseconds: Int64
        var content: Int
    }

    /// How the entries of a chunk become records.
    struct Conversion {
        var epoch: Int32
        var rows: ImportRows
        /// The records of earlier chunks, which are left out.
        var repeats: Set<Identity>
    }

    /// A larger entry stalls its partition. By default, a node accepts no larger batch either.
    static let entryBytesMax = 96 << 20
    private static let batchBytesMax = 256 << 10

    private(set) var entries: [Entry] = []
    /// The bytes of ``entries``.
    private(set) var size = 0
    /// The bytes of the incomplete entry that follows them; nil if its length is missing too.
    private(set) var nextSize: Int?

    init(_ bytes: ByteBuffer) throws(SourceFailure) {
        var rest = bytes
        while let length = rest.readInteger(as: UInt32.self) {
            guard length <= Self.entryBytesMax else { throw SourceFailure(.invalidResponse, "it has an entry of \(length) bytes") }
            guard let message = rest.readSlice(length: Int(length)) else {
                nextSize = 4 + Int(length)
                return
            }
            guard let entry = Self.entry(message) else { throw SourceFailure(.invalidResponse, "it has an entry that cannot be decoded") }
            entries.append(entry)
            size += 4 + Int(length)
        }
    }

    /// Numbers the entries from `base` on, and converts those in `wanted` to batches that end exactly where that range does.
    ///
    /// An entry without a key and a value is left out. Publishers write one when they close their stream.
    func batches(base: Int64, wanted: Range<Int64>, _ conversion: Conversion) throws -> ByteBuffer {
        let epoch = conversion.epoch
        let repeats = conversion.repeats
        var output = ByteBuffer()
        var builder = RecordBatchBuilder()
        for (entry, offset) in zip(entries, base...) where wanted.contains(offset) && (entry.key != nil || entry.value != nil) {
            if !repeats.isEmpty, repeats.contains(entry.identity) { continue }
            let isAdjacent = offset == builder.options.baseOffset + Int64(builder.recordCount)
            if builder.isEmpty || !isAdjacent || builder.uncompressedByteCount >= Self.batchBytesMax {
                if !builder.isEmpty { output.writeImmutableBuffer(try builder.finish()) }
                var options = RecordBatchBuilder.Options()
                options.baseOffset = offset
                options.partitionLeaderEpoch = epoch
                builder = RecordBatchBuilder(options)
            }
            let (key, value) = try conversion.rows.convert(key: entry.key, value: entry.value)
            try builder.append(key: key, value: value, timestamp: max(0, entry.nanoseconds / 1_000_000))
        }
        let last = wanted.upperBound - 1
        guard !builder.isEmpty else { return RecordBatchBuilder.empty(at: last, leaderEpoch: epoch) }
        output.writeImmutableBuffer(try builder.finish(lastOffsetDelta: Int32(clamping: last - builder.options.baseOffset)))
        return output
    }

    private static func entry(_ message: ByteBuffer) -> Entry? {
        var rest = message
        var entry = Entry()
        while rest.readableBytes > 0 {
            guard let tag = number(&rest), tag >= 8 else { return nil }
            switch tag & 7 {
            case 0:
                guard let value = number(&rest) else { return nil }
                if tag >> 3 == 1 { entry.nanoseconds = value }
                if tag >> 3 == 5 { entry.offset = value }
            case 2:
                guard let length = number(&rest), length >= 0, let bytes = rest.readSlice(length: Int(length)) else { return nil }
                if tag >> 3 == 3, length > 0 { entry.value = bytes }
                if tag >> 3 == 4, length > 0 { entry.key = bytes }
            case 1, 5: guard rest.readSlice(length: tag & 7 == 1 ? 8 : 4) != nil else { return nil }
            default: return nil
            }
        }
        return entry
    }

    private static func number(_ bytes: inout ByteBuffer) -> Int64? {
        var value: Int64 = 0
        for shift in stride(from: Int64(0), to: 64, by: 7) {
            guard let byte = bytes.readInteger(as: UInt8.self) else { return nil }
            value |= Int64(byte & 127) &<< shift
            if byte < 128 { return value }
        }
        return nil
    }
}
