import NIOCore

/// Splits a gRPC response into messages. Each has a five-byte prefix: a compression flag and the length.
struct MessageReader {
    /// Most responses have a few hundred bytes. A topic with thousands of partitions needs a few hundred kilobytes.
    static let lengthMax = 4 << 20

    private var buffer = ByteBuffer()

    mutating func append(_ bytes: ByteBuffer) {
        guard buffer.readableBytes > 0 else {
            buffer = bytes
            return
        }
        buffer.discardReadBytes()
        buffer.writeImmutableBuffer(bytes)
    }

    /// Nil if no complete message has arrived yet.
    mutating func next() throws(CallFailure) -> ByteBuffer? {
        guard let (compression, length) = buffer.peekMultipleIntegers(as: (UInt8, UInt32).self) else { return nil }
        guard compression == 0 else { throw CallFailure("it sent a compressed message, which was not requested") }
        guard length <= Self.lengthMax else { throw CallFailure("it announced an oversized message of \(length) bytes") }
        guard buffer.readableBytes >= 5 + Int(length) else { return nil }
        buffer.moveReaderIndex(forwardBy: 5)
        return buffer.readSlice(length: Int(length))
    }

    /// Whether a partial message is buffered.
    var isInside: Bool { buffer.readableBytes > 0 }
}

extension ByteBuffer {
    /// Writes the gRPC message prefix.
    mutating func writeMessageHead(length: Int) {
        writeMultipleIntegers(UInt8(0), UInt32(length))
    }
}
