internal import NIOCore

extension LZ4 {
    /// The bits of a frame's FLG byte.
    private enum Flag {
        static let dictionaryID: UInt8 = 1
        static let contentChecksum: UInt8 = 1 << 2
        static let contentSize: UInt8 = 1 << 3
        static let blockChecksums: UInt8 = 1 << 4
        static let independentBlocks: UInt8 = 1 << 5
    }

    /// Whether Kafka's Java client can decode a frame that liblz4 has accepted.
    ///
    /// The Java client supports neither linked blocks, which are liblz4's default, nor dictionaries. It treats an empty uncompressed block
    /// as the end of the frame, and a block that decompresses to nothing as an error. It verifies a content checksum correctly only for a
    /// single block (KAFKA-20528); earlier releases ignore that checksum.
    static func isReadByJava(_ frame: UnsafeRawBufferPointer) -> Bool {
        guard frame.count > 7 else { return false }
        let flags = frame[4]
        guard flags & Flag.independentBlocks != 0, flags & Flag.dictionaryID == 0 else { return false }
        // Skip the magic, the flags, the block size, the optional content size and the header checksum.
        var index = flags & Flag.contentSize == 0 ? 7 : 15
        var blocks = 0
        while index + 4 <= frame.count {
            let size = UInt32(littleEndian: frame.loadUnaligned(fromByteOffset: index, as: UInt32.self))
            if size == 0 { return blocks <= 1 || flags & Flag.contentChecksum == 0 }
            let length = Int(size & 0x7FFF_FFFF)
            let isStored = size >> 31 == 1
            // A compressed block of one byte decompresses to nothing.
            guard length > (isStored ? 0 : 1) else { return false }
            blocks += 1
            index += 4 + length + (flags & Flag.blockChecksums == 0 ? 0 : 4)
        }
        return false
    }
}
