public import NIOCore

/// Protobuf's wire format, for the few messages that are written without generated code. Field numbers must be below 16.
extension ByteBuffer {
    @inlinable
    package mutating func writeProtobuf(field: UInt8, number: Int64) {
        writeInteger(field << 3)
        writeProtobuf(varint: UInt64(bitPattern: number))
    }

    @inlinable
    package mutating func writeProtobuf(field: UInt8, bytes: ByteBuffer) {
        writeProtobuf(field: field, length: bytes.readableBytes)
        writeImmutableBuffer(bytes)
    }

    /// Begins a string, bytes or a nested message. The caller writes the content.
    @inlinable
    package mutating func writeProtobuf(field: UInt8, length: Int) {
        writeInteger(field << 3 | 2)
        writeProtobuf(varint: UInt64(length))
    }

    @inlinable
    mutating func writeProtobuf(varint: UInt64) {
        var rest = varint
        while rest > 127 {
            writeInteger(UInt8(truncatingIfNeeded: rest) | 128)
            rest >>= 7
        }
        writeInteger(UInt8(rest))
    }
}
