import CChecksums

/// CRC-32C, seeded with the location of the bytes, so that valid bytes at the wrong location fail the check.
struct Checksum {
    private(set) var value: UInt32

    /// - Parameter generation: the random number for this use of the file. 0 for flush headers, which store it.
    init(generation: UInt64, segment: UInt64, position: Int64) {
        let place = (generation.littleEndian, segment.littleEndian, UInt64(bitPattern: position).littleEndian)
        value = withUnsafeBytes(of: place) { martlet_crc32c(0, $0.baseAddress, $0.count) }
    }

    mutating func add(_ bytes: UnsafeRawBufferPointer) {
        value = martlet_crc32c(value, bytes.baseAddress, bytes.count)
    }
}
