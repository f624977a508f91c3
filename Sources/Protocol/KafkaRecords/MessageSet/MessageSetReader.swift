internal import NIOCore

/// Iterates over the messages of a set, including those inside compressed wrappers.
enum MessageSetReader {
    /// Visits every message except the wrappers, with its absolute offset and its timestamp. With LogAppendTime, that is the wrapper's.
    static func visit(
        _ set: ByteBuffer, limit: Int, _ body: (LegacyMessage, Int64, Int64) throws(RecordsError) -> Void
    ) throws(RecordsError) {
        try set.withBytes { (bytes) throws(RecordsError) in
            var cursor = ByteCursor(bytes)
            var room = limit
            while cursor.remaining > 0 {
                let message = try LegacyMessage(&cursor)
                guard let codec = message.codec else {
                    throw .unsupportedCompression(
                        "Message format \(message.format.rawValue) has no compression type \(message.attributes & 7)")
                }
                if codec == .none {
                    try body(message, message.offset, message.timestamp)
                } else {
                    room -= try unwrap(message, codec: codec, limit: room, body)
                }
            }
        }
    }

    /// The codec of the first wrapper; `.none` if there is none.
    static func codec(of set: ByteBuffer) throws(RecordsError) -> CompressionCodec {
        try set.withBytes { (bytes) throws(RecordsError) in
            var cursor = ByteCursor(bytes)
            while cursor.remaining > 0 {
                if let codec = try LegacyMessage(&cursor).codec, codec != .none { return codec }
            }
            return .none
        }
    }

    /// - Returns: the decompressed size of the wrapper's value.
    private static func unwrap(
        _ wrapper: LegacyMessage, codec: CompressionCodec, limit: Int, _ body: (LegacyMessage, Int64, Int64) throws(RecordsError) -> Void
    ) throws(RecordsError) -> Int {
        guard let compressed = wrapper.value else { throw .invalid("A compressed message without a value") }
        let inner = try codec.decompress(compressed, limit: limit, acceptsLegacyChecksum: true)
        let base = try base(of: wrapper, inner)
        try inner.withBytes { (bytes) throws(RecordsError) in
            var cursor = ByteCursor(bytes)
            while cursor.remaining > 0 {
                let message = try LegacyMessage(&cursor)
                guard message.codec == CompressionCodec.none else { throw .invalid("A compressed message inside a compressed message") }
                guard message.format == wrapper.format else { throw .invalid("A compressed message with messages of another format") }
                let (offset, overflow) = base.addingReportingOverflow(message.offset)
                guard !overflow else { throw .invalid("An offset overflows a 64-bit integer") }
                try body(message, offset, wrapper.timestampType == .logAppendTime ? wrapper.timestamp : message.timestamp)
            }
        }
        return inner.readableBytes
    }

    /// The value to add to the inner offsets, which is 0 in magic 0. In magic 1 the wrapper has the offset of the last inner message.
    /// librdkafka and kafka-python produce wrappers with offset 0 instead, and their inner offsets count from 0.
    private static func base(of wrapper: LegacyMessage, _ inner: ByteBuffer) throws(RecordsError) -> Int64 {
        guard wrapper.format == .magic1, wrapper.offset != 0 else { return 0 }
        return try inner.withBytes { (bytes) throws(RecordsError) in
            var cursor = ByteCursor(bytes)
            var last: Int64 = 0
            while cursor.remaining > 0 { last = try LegacyMessage(&cursor).offset }
            let (base, overflow) = wrapper.offset.subtractingReportingOverflow(last)
            guard !overflow else { throw .invalid("An offset overflows a 64-bit integer") }
            return base
        }
    }
}
