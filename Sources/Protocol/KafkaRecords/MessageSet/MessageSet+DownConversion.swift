public import NIOCore

extension MessageSet {
    /// Converts batches of magic 2 to a message set, for clients of Fetch v0-v3.
    ///
    /// Control batches and headers are dropped, and with magic 0 so are timestamps. Offsets are preserved. A compressed batch becomes a
    /// wrapper message with the same codec.
    ///
    /// - Parameters:
    ///   - batches: consecutive batches. A truncated last batch is ignored.
    ///   - format: `.magic0` for Fetch v0 and v1, `.magic1` for v2 and v3.
    ///   - startOffset: earlier records are dropped, so that a fetch can begin inside a batch.
    ///   - limit: the maximum decompressed size of one batch's records.
    /// - Returns: the message set, which may be empty even if `batches` is not. It ends early once the compressed batches have decompressed
    ///   to 16 MiB in total. The client fetches the rest with its next request.
    /// - Throws: `.unsupportedCompression` if the first batch to convert uses zstd (a later zstd batch just ends the set). For malformed
    ///   batches, as `RecordBatch.forEachRecord(limit:_:)`.
    public static func downConverted(
        _ batches: ByteBuffer, to format: Format, from startOffset: Int64, limit: Int
    ) throws(RecordsError) -> ByteBuffer {
        var set = ByteBuffer()
        set.reserveCapacity(batches.readableBytes)
        var decompressed = 0
        for batch in try RecordBatch.all(in: batches) where !batch.header.isControl && batch.header.lastOffset >= startOffset {
            guard let codec = batch.header.codec else { throw batch.header.unknownCodec }
            switch codec {
            case .zstd:
                if set.readableBytes > 0 { return set }
                throw .unsupportedCompression(
                    "Records compressed with zstd cannot be sent to a client of message format \(format.rawValue)")
            case .none:
                try write(batch, from: startOffset, to: format, relativeTo: 0, limit: limit, into: &set)
            case .gzip, .snappy, .lz4:
                decompressed += try writeWrapper(of: batch, codec: codec, from: startOffset, to: format, limit: limit, into: &set)
                if decompressed >= decompressedBytesMax { return set }
            }
        }
        return set
    }

    private static let decompressedBytesMax = 16 << 20

    /// - Returns: the uncompressed size of the messages in the wrapper.
    private static func writeWrapper(
        of batch: RecordBatch, codec: CompressionCodec, from startOffset: Int64, to format: Format, limit: Int, into set: inout ByteBuffer
    ) throws(RecordsError) -> Int {
        var inner = ByteBuffer()
        let base = format == .magic1 ? max(batch.header.baseOffset, startOffset) : 0
        guard let last = try write(batch, from: startOffset, to: format, relativeTo: base, limit: limit, into: &inner) else { return 0 }
        var compressed = ByteBuffer()
        try inner.withBytes { (bytes) throws(RecordsError) in
            try codec.compress(bytes, into: &compressed, legacyChecksum: format == .magic0)
        }
        var attributes = Int8(codec.rawValue)
        if format == .magic1, batch.header.timestampType == .logAppendTime { attributes |= 0b1000 }
        try compressed.withBytes { (value) throws(RecordsError) in
            try write(
                offset: last.offset, attributes: attributes, timestamp: max(-1, last.maxTimestamp), key: nil, value: value, format: format,
                into: &set)
        }
        return inner.readableBytes
    }

    /// - Returns: the last record's absolute offset and the largest timestamp; nil if no record was written.
    @discardableResult
    private static func write(
        _ batch: RecordBatch, from startOffset: Int64, to format: Format, relativeTo base: Int64, limit: Int, into set: inout ByteBuffer
    ) throws(RecordsError) -> (offset: Int64, maxTimestamp: Int64)? {
        var last: (offset: Int64, maxTimestamp: Int64)?
        var failure: RecordsError?
        let attributes: Int8 = format == .magic1 && batch.header.timestampType == .logAppendTime ? 0b1000 : 0
        try batch.forEachRecord(limit: limit) { record in
            guard record.offset >= startOffset else { return true }
            do throws(RecordsError) {
                try write(
                    offset: record.offset &- base, attributes: attributes, timestamp: max(-1, record.timestamp), key: record.key,
                    value: record.value, format: format, into: &set)
            } catch {
                failure = error
                return false
            }
            last = (record.offset, max(last?.maxTimestamp ?? .min, record.timestamp))
            return true
        }
        if let failure { throw failure }
        return last
    }

    /// The maximum size of a converted set. Its size field has 32 bits, and the buffer's growth must be bounded.
    private static let bytesMax = 1 << 30

    private static func write(
        offset: Int64, attributes: Int8, timestamp: Int64, key: UnsafeRawBufferPointer?, value: UnsafeRawBufferPointer?, format: Format,
        into set: inout ByteBuffer
    ) throws(RecordsError) {
        let size = LegacyMessage.sizeMin + (format == .magic1 ? 8 : 0) + (key?.count ?? 0) + (value?.count ?? 0)
        let total = LegacyMessage.prefixByteCount + size
        guard total <= bytesMax - set.readableBytes else { throw .tooLarge(size: set.readableBytes + total, limit: bytesMax) }
        set.writeWithUnsafeMutableBytes(minimumWritableBytes: total) { space in
            var writer = ByteWriter(space)
            writer.int64(offset)
            writer.int32(Int32(size))
            writer.int32(0)
            writer.int8(format.rawValue)
            writer.int8(attributes)
            if format == .magic1 { writer.int64(timestamp) }
            for field in [key, value] {
                writer.int32(field.map { Int32($0.count) } ?? -1)
                if let field { writer.bytes(field) }
            }
            let message = UnsafeRawBufferPointer(UnsafeMutableRawBufferPointer(rebasing: space[16..<total]))
            var checksum = ByteWriter(UnsafeMutableRawBufferPointer(rebasing: space[12..<16]))
            checksum.int32(Int32(bitPattern: LegacyMessage.checksum(message)))
            return total
        }
    }
}
