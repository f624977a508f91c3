public import NIOCore

// Lengths have two encodings. Non-flexible versions use a signed integer of 16 bits (strings) or 32 bits (bytes), with -1 for null.
// Flexible versions use the compact encoding: an unsigned varint of the length plus one, with 0 for null (KIP-482).
extension WireReader {
    public mutating func string(_ flexible: Bool) throws(ProtocolError) -> String {
        guard let length = try stringLength(flexible) else { throw .unexpectedNull }
        return try utf8(length)
    }

    /// - Parameter nullable: whether the field is nullable in this version. If not, a null is an error.
    public mutating func nullableString(_ flexible: Bool, nullable: Bool = true) throws(ProtocolError) -> String? {
        guard let length = try stringLength(flexible) else {
            if !nullable { throw .unexpectedNull }
            return nil
        }
        return try utf8(length)
    }

    public mutating func bytes(_ flexible: Bool) throws(ProtocolError) -> ByteBuffer {
        guard let length = try bytesLength(flexible) else { throw .unexpectedNull }
        return try slice(length)
    }

    /// - Parameter nullable: whether the field is nullable in this version. If not, a null is an error.
    public mutating func nullableBytes(_ flexible: Bool, nullable: Bool = true) throws(ProtocolError) -> ByteBuffer? {
        guard let length = try bytesLength(flexible) else {
            if !nullable { throw .unexpectedNull }
            return nil
        }
        return try slice(length)
    }

    /// Record batches, as one slice of the frame.
    public mutating func records(_ flexible: Bool) throws(ProtocolError) -> RecordData {
        .bytes(try bytes(flexible))
    }

    /// - Parameter nullable: whether the field is nullable in this version. If not, a null is an error.
    public mutating func nullableRecords(_ flexible: Bool, nullable: Bool = true) throws(ProtocolError) -> RecordData? {
        guard let bytes = try nullableBytes(flexible, nullable: nullable) else { return nil }
        return .bytes(bytes)
    }

    /// The next `length` bytes, sharing the frame's memory.
    public mutating func slice(_ length: Int) throws(ProtocolError) -> ByteBuffer {
        let start = try take(length)
        // `take` has checked the range, so slicing cannot fail.
        return Self.cut(frame, at: start, length: length)
    }

    /// A separate function, so that the frame is borrowed rather than retained around the call.
    @inline(never)
    private static func cut(_ frame: borrowing ByteBuffer, at start: Int, length: Int) -> ByteBuffer {
        frame.getSlice(at: frame.readerIndex + start, length: length) ?? ByteBuffer()
    }

    private mutating func utf8(_ length: Int) throws(ProtocolError) -> String {
        let start = try take(length)
        guard length <= limits.stringBytesMax else { throw .invalidLength(length) }
        let bytes = UnsafeRawBufferPointer(start: base + start, count: length)
        if let string = String(strictUTF8: bytes) { return string }
        // C and .NET programs send names in their locale's encoding, and binary metadata with their offsets.
        let string = String(replacingInvalidUTF8: bytes)
        guard string.utf8.count <= limits.stringBytesMax else { throw .invalidUTF8 }
        return string
    }

    private mutating func stringLength(_ flexible: Bool) throws(ProtocolError) -> Int? {
        if flexible { return try compactLength() }
        let length = Int(try int16())
        if length >= 0 { return length }
        if length == -1 { return nil }
        throw .invalidLength(length)
    }

    private mutating func bytesLength(_ flexible: Bool) throws(ProtocolError) -> Int? {
        if flexible { return try compactLength() }
        let length = Int(try int32())
        if length >= 0 { return length }
        if length == -1 { return nil }
        throw .invalidLength(length)
    }

    /// A length in compact form; nil for null.
    mutating func compactLength() throws(ProtocolError) -> Int? {
        let raw = Int(try unsignedVarint())
        return raw == 0 ? nil : raw - 1
    }
}
