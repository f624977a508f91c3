import NIOCore

/// Cuts what a call answers into messages. Each has five bytes before it: whether it is compressed, and its length.
struct MessageReader {
    /// Answers have some hundred bytes; that of a topic with thousands of partitions has some hundred thousand.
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

    /// Nil: its end has not arrived yet.
    mutating func next() throws(CallFailure) -> ByteBuffer? {
        guard let (compression, length) = buffer.peekMultipleIntegers(as: (UInt8, UInt32).self) else { return nil }
        guard compression == 0 else { throw CallFailure("it sent a compressed message, which was not requested") }
        guard length <= Self.lengthMax else { throw CallFailure("it announced an oversized message of \(length) bytes") }
        guard buffer.readableBytes >= 5 + Int(length) else { return nil }
        buffer.moveReaderIndex(forwardBy: 5)
        return buffer.readSlice(length: Int(length))
    }

    /// Whether the end of a message is missing.
    var isInside: Bool { buffer.readableBytes > 0 }
}

extension ByteBuffer {
    /// What stands before a message of a call.
    mutating func writeMessageHead(length: Int) {
        writeMultipleIntegers(UInt8(0), UInt32(length))
    }
}
