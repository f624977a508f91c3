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
