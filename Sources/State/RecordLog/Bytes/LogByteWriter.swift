import CChecksums

/// Encodes this module's small files: big-endian numbers, followed by a CRC-32C.
package struct LogByteWriter {
    private var bytes: [UInt8] = []

    package init(capacity: Int = 256) { bytes.reserveCapacity(capacity) }

    package mutating func write(_ value: some FixedWidthInteger) {
        withUnsafeBytes(of: value.bigEndian) { bytes.append(contentsOf: $0) }
    }

    package mutating func write(_ raw: some Collection<UInt8>) { bytes.append(contentsOf: raw) }

    package consuming func finishedWithChecksum() -> [UInt8] {
        write(bytes.withUnsafeBytes { martlet_crc32c(0, $0.baseAddress, $0.count) })
        return bytes
    }
}
