extension String {
    /// Creates a string from UTF-8 bytes. Returns nil if they are invalid.
    ///
    /// Nearly all strings in the protocol are ASCII. Those are validated eight bytes at a time, which is several times faster than the
    /// standard library's generic validation.
    public init?(strictUTF8 bytes: UnsafeRawBufferPointer) {
        if Self.isASCII(bytes) {
            self = String(unsafeUninitializedCapacity: bytes.count) { target in
                UnsafeMutableRawBufferPointer(target).copyMemory(from: bytes)
                return bytes.count
            }
        } else {
            self.init(validating: bytes.assumingMemoryBound(to: UInt8.self), as: UTF8.self)
        }
    }

    /// Creates a string as Kafka does, with U+FFFD in place of invalid bytes.
    ///
    /// Java replaces an encoded surrogate with one character, and Swift with one for each byte. Names that Kafka keeps apart would then be
    /// equal, so this follows Java.
    @inline(never)
    init(replacingInvalidUTF8 bytes: UnsafeRawBufferPointer) {
        var kept: [UInt8] = []
        var rest = bytes[...]
        while let byte = rest.popFirst() {
            guard byte == 0xED, let second = rest.first, (0xA0...0xBF).contains(second) else {
                kept.append(byte)
                continue
            }
            rest.removeFirst()
            if let third = rest.first, UTF8.isContinuation(third) { rest.removeFirst() }
            kept.append(0xFF)
        }
        self.init(decoding: kept, as: UTF8.self)
    }

    private static func isASCII(_ bytes: UnsafeRawBufferPointer) -> Bool {
        var position = 0
        while bytes.count - position >= 8 {
            if bytes.loadUnaligned(fromByteOffset: position, as: UInt64.self) & 0x8080_8080_8080_8080 != 0 { return false }
            position += 8
        }
        while position < bytes.count {
            if bytes[position] >= 0x80 { return false }
            position += 1
        }
        return true
    }
}
