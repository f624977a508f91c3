public import NIOCore

extension CompressionCodec {
    /// Appends the compressed form of `bytes` to `output`, in the framing that Kafka's own clients write.
    ///
    /// - Parameters:
    ///   - bytes: the data to compress.
    ///   - level: gzip 1...9, zstd -131072...22, lz4 0...12; nil for the library's default. Snappy has none.
    ///   - legacyChecksum: for lz4, write the header checksum of message format 0 (KAFKA-3160), which also covers the magic number.
    /// - Throws: `.invalid` if the library fails, because it is out of memory or does not support the level.
    public func compress(
        _ bytes: UnsafeRawBufferPointer, into output: inout ByteBuffer, level: Int32? = nil, legacyChecksum: Bool = false
    ) throws(RecordsError) {
        switch self {
        case .none: output.writeBytes(bytes)
        case .gzip: try Gzip.compress(bytes, into: &output, level: level)
        case .snappy: try Snappy.compress(bytes, into: &output)
        case .lz4: try LZ4.compress(bytes, into: &output, level: level, legacyChecksum: legacyChecksum)
        case .zstd: try Zstd.compress(bytes, into: &output, level: level)
        }
    }

    /// Decompresses `bytes`. Memory grows with the actual output, not with a size that a header declares.
    ///
    /// - Parameters:
    ///   - bytes: exactly the compressed data.
    ///   - limit: the maximum size of the result, capped at 1 GiB.
    ///   - acceptsLegacyChecksum: for lz4, also accept the header checksum of message format 0 (KAFKA-3160).
    /// - Throws: `.tooLarge` above the limit, `.invalid` if the data is malformed or truncated.
    public func decompress(
        _ bytes: UnsafeRawBufferPointer, limit: Int, acceptsLegacyChecksum: Bool = false
    ) throws(RecordsError) -> ByteBuffer {
        try decompressed(bytes, limit: limit, acceptsLegacyChecksum: acceptsLegacyChecksum).buffer
    }

    /// Like `decompress`, but also reports whether every client can read the framing.
    func decompressed(
        _ bytes: UnsafeRawBufferPointer, limit: Int, acceptsLegacyChecksum: Bool = false
    ) throws(RecordsError) -> DecompressedBytes {
        var sink = DecompressedBytes(limit: limit, compressedCount: bytes.count)
        switch self {
        case .none: try sink.append(bytes)
        case .gzip: try Gzip.decompress(bytes, into: &sink)
        case .snappy: try Snappy.decompress(bytes, into: &sink)
        case .lz4: try LZ4.decompress(bytes, into: &sink, acceptsLegacyChecksum: acceptsLegacyChecksum)
        case .zstd: try Zstd.decompress(bytes, into: &sink)
        }
        return sink
    }

    /// The error for data that this codec cannot decode.
    func undecodable(_ why: String) -> RecordsError { .invalid("The records cannot be decompressed with \(self): \(why)") }
}
