public import NIOCore

extension WireWriter {
    /// Writes a string in the compact encoding of flexible versions, or in the older one, which allows at most 32,767 bytes.
    public mutating func string(_ value: String, _ flexible: Bool) {
        let length = value.utf8.count
        if length > DecodingLimits.kafkaStringBytesMax, shortensStrings { return string(Self.shortened(value), flexible) }
        if flexible {
            compactLength(length)
        } else {
            guard let short = Int16(exactly: length) else { return fail() }
            int16(short)
        }
        let at = reserve(length)
        let target = UnsafeMutableRawBufferPointer(start: base + at, count: length)
        let copied: Void? = value.utf8.withContiguousStorageIfAvailable { target.copyMemory(from: UnsafeRawBufferPointer($0)) }
        // Only bridged strings are not contiguous.
        if copied == nil { target.copyBytes(from: value.utf8) }
    }

    /// Truncates at a Unicode scalar boundary, and appends an ellipsis.
    @inline(never)
    private static func shortened(_ value: String) -> String {
        let bytes = value.utf8
        let ellipsis = "..."
        var end = bytes.index(bytes.startIndex, offsetBy: DecodingLimits.kafkaStringBytesMax - ellipsis.utf8.count)
        while UTF8.isContinuation(bytes[end]) { end = bytes.index(before: end) }
        return String(decoding: bytes[..<end], as: UTF8.self) + ellipsis
    }

    public mutating func nullableString(_ value: String?, _ flexible: Bool) {
        if let value { return string(value, flexible) }
        if flexible { unsignedVarint(0) } else { int16(-1) }
    }

    public mutating func bytes(_ value: ByteBuffer, _ flexible: Bool) {
        bytesLength(value.readableBytes, flexible)
        raw(value)
    }

    public mutating func nullableBytes(_ value: ByteBuffer?, _ flexible: Bool) {
        if let value { return bytes(value, flexible) }
        if flexible { unsignedVarint(0) } else { int32(-1) }
    }

    public mutating func records(_ value: RecordData, _ flexible: Bool) {
        bytesLength(value.count, flexible)
        switch value {
        case .bytes(let bytes): append(bytes)
        case .pieces(let pieces):
            for piece in pieces {
                switch piece {
                case .bytes(let bytes): append(bytes)
                case .file: insert(piece)
                }
            }
        }
    }

    public mutating func nullableRecords(_ value: RecordData?, _ flexible: Bool) {
        if let value { return records(value, flexible) }
        if flexible { unsignedVarint(0) } else { int32(-1) }
    }

    /// Copies bytes without a length prefix.
    public mutating func raw(_ value: ByteBuffer) {
        let at = reserve(value.readableBytes)
        value.withUnsafeReadableBytes { UnsafeMutableRawBufferPointer(start: base + at, count: $0.count).copyMemory(from: $0) }
    }

    /// Appends bytes without a length prefix. A small buffer is copied, and a large one becomes a separate piece.
    private mutating func append(_ value: ByteBuffer) {
        if value.readableBytes <= Self.copiedBytesMax { raw(value) } else { insert(.bytes(value)) }
    }

    private mutating func bytesLength(_ length: Int, _ flexible: Bool) {
        if flexible { return compactLength(length) }
        guard let short = Int32(exactly: length) else { return fail() }
        int32(short)
    }

    mutating func compactLength(_ length: Int) {
        // Kafka stores lengths as signed 32-bit integers.
        guard length < Int(Int32.max) else { return fail() }
        unsignedVarint(UInt32(length + 1))
    }
}
