internal import CSnappy
internal import NIOCore

/// Snappy, either raw or in the framing of xerial's snappy-java, which Kafka's Java client writes. That framing has a 16-byte header
/// (magic, version, lowest compatible version), followed by raw snappy blocks, each with a four-byte length prefix.
enum Snappy {
    /// 0x82 "SNAPPY" 0x00
    private static let magic: [UInt8] = [0x82, 0x53, 0x4E, 0x41, 0x50, 0x50, 0x59, 0x00]
    private static let headerBytes = 16
    /// The uncompressed size of a block, as in snappy-java.
    private static let blockBytes = 32 << 10
    /// The highest possible compression ratio, rounded up: a three-byte copy instruction yields at most 64 bytes.
    private static let ratioMax = 22

    static func compress(_ bytes: UnsafeRawBufferPointer, into output: inout ByteBuffer) throws(RecordsError) {
        output.writeBytes(magic)
        output.writeInteger(Int32(1))
        output.writeInteger(Int32(1))
        var rest = bytes[...]
        while !rest.isEmpty {
            let block = UnsafeRawBufferPointer(rebasing: rest.prefix(blockBytes))
            rest = rest.dropFirst(block.count)
            var status = SNAPPY_OK
            output.writeWithUnsafeMutableBytes(minimumWritableBytes: 4 + snappy_max_compressed_length(block.count)) { space in
                guard let start = space.baseAddress else { return 0 }
                var length = space.count - 4
                status = snappy_compress(
                    block.baseAddress?.assumingMemoryBound(to: CChar.self), block.count,
                    (start + 4).assumingMemoryBound(to: CChar.self), &length)
                guard status == SNAPPY_OK else { return 0 }
                start.storeBytes(of: UInt32(truncatingIfNeeded: length).bigEndian, as: UInt32.self)
                return 4 + length
            }
            guard status == SNAPPY_OK else { throw .invalid("snappy failed with status \(status.rawValue)") }
        }
    }

    static func decompress(_ bytes: UnsafeRawBufferPointer, into sink: inout DecompressedBytes) throws(RecordsError) {
        guard beginsFrame(bytes[...]) else { return try decompressBlock(bytes, into: &sink) }
        var rest = bytes[...]
        while !rest.isEmpty {
            // snappy-java repeats the header when it appends to a stream. Its older releases reject that as a corrupt block.
            if beginsFrame(rest) {
                guard rest.count >= headerBytes else { throw CompressionCodec.snappy.undecodable("the header is truncated") }
                let header = UnsafeRawBufferPointer(rebasing: rest)
                // snappy-java rejects versions below 1.
                if rest.startIndex > bytes.startIndex || header.int32(at: 8) < 1 || header.int32(at: 12) < 1 { sink.isReadByAll = false }
                rest = rest.dropFirst(headerBytes)
                continue
            }
            guard rest.count >= 4 else { throw CompressionCodec.snappy.undecodable("a block's length is truncated") }
            let length = Int(UnsafeRawBufferPointer(rebasing: rest).int32(at: 0))
            rest = rest.dropFirst(4)
            guard length >= 0, length <= rest.count else {
                throw CompressionCodec.snappy.undecodable("a block declares \(length) bytes, but only \(rest.count) are left")
            }
            try decompressBlock(UnsafeRawBufferPointer(rebasing: rest.prefix(length)), into: &sink)
            rest = rest.dropFirst(length)
        }
    }

    private static func beginsFrame(_ bytes: Slice<UnsafeRawBufferPointer>) -> Bool { bytes.starts(with: magic) }

    private static func decompressBlock(_ block: UnsafeRawBufferPointer, into sink: inout DecompressedBytes) throws(RecordsError) {
        let source = block.baseAddress?.assumingMemoryBound(to: CChar.self)
        var length = 0
        guard snappy_uncompressed_length(source, block.count, &length) == SNAPPY_OK else {
            throw CompressionCodec.snappy.undecodable("a block without a length")
        }
        guard length / ratioMax <= block.count else {
            throw CompressionCodec.snappy.undecodable("\(block.count) bytes cannot decompress to \(length) bytes")
        }
        var status = SNAPPY_OK
        try sink.write(atLeast: length) { space in
            var written = space.count
            status = snappy_uncompress(source, block.count, space.baseAddress?.assumingMemoryBound(to: CChar.self), &written)
            return status == SNAPPY_OK ? written : 0
        }
        guard status == SNAPPY_OK else { throw CompressionCodec.snappy.undecodable("a corrupt block") }
    }
}
