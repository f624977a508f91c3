import Coordination

/// A compact encoder for group records and images. Integers are varints (seven bits per byte, lowest first, zigzag if signed). Strings and
/// bytes have a length prefix.
///
/// Every offset commit is encoded, so the writer fills its own buffer and copies it out in one piece. A field costs a few nanoseconds.
struct PackedWriter: ~Copyable {
    private var base: UnsafeMutableRawPointer
    private var capacity: Int
    private var count = 0
    /// The format version of the record or image being written, which determines its fields.
    let version: Int

    init(_ version: Int, capacity: Int = 256) {
        self.version = version
        self.capacity = max(capacity, 16)
        base = UnsafeMutableRawPointer.allocate(byteCount: self.capacity, alignment: 8)
    }

    deinit { base.deallocate() }

    /// Appends all that was written.
    consuming func finish(into writer: inout EntryWriter) {
        writer.buffer.writeBytes(UnsafeRawBufferPointer(start: base, count: count))
    }

    /// A copy of all that was written.
    var written: Bytes { Bytes(UnsafeRawBufferPointer(start: base, count: count)) }

    mutating func byte(_ value: UInt8) {
        reserve(1)
        base.storeBytes(of: value, toByteOffset: count, as: UInt8.self)
        count += 1
    }

    mutating func flag(_ value: Bool) { byte(value ? 1 : 0) }

    mutating func unsigned(_ value: UInt64) {
        reserve(10)
        var rest = value
        while rest >= 0x80 {
            base.storeBytes(of: UInt8(truncatingIfNeeded: rest) | 0x80, toByteOffset: count, as: UInt8.self)
            count += 1
            rest >>= 7
        }
        base.storeBytes(of: UInt8(truncatingIfNeeded: rest), toByteOffset: count, as: UInt8.self)
        count += 1
    }

    mutating func signed(_ value: Int64) { unsigned(UInt64(bitPattern: (value << 1) ^ (value >> 63))) }

    mutating func count(_ value: Int) { unsigned(UInt64(value)) }

    mutating func text(_ value: String) {
        let length = value.utf8.count
        count(length)
        append(value, length)
    }

    /// Length plus one; 0 for nil.
    mutating func optionalText(_ value: String?) {
        guard let value else { return count(0) }
        let length = value.utf8.count
        count(length + 1)
        append(value, length)
    }

    mutating func bytes(_ value: Bytes) {
        count(value.count)
        reserve(value.count)
        value.withUnsafeBytes { source in
            if let start = source.baseAddress { (base + count).copyMemory(from: start, byteCount: source.count) }
        }
        count += value.count
    }

    private mutating func append(_ value: String, _ length: Int) {
        reserve(length)
        UnsafeMutableRawBufferPointer(start: base + count, count: length).copyBytes(from: value.utf8)
        count += length
    }

    private mutating func reserve(_ bytes: Int) {
        if capacity - count >= bytes { return }
        let wanted = max(count + bytes, 2 * capacity)
        let larger = UnsafeMutableRawPointer.allocate(byteCount: wanted, alignment: 8)
        larger.copyMemory(from: base, byteCount: count)
        base.deallocate()
        base = larger
        capacity = wanted
    }
}
