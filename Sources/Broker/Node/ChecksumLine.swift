import CChecksums

/// The last line of a small text file, with the checksum of all that precedes it.
enum ChecksumLine {
    private static let byteCount = 16

    static func appended(to bytes: [UInt8]) -> [UInt8] {
        let digits = String(bytes.withUnsafeBytes { martlet_crc32c(0, $0.baseAddress, $0.count) }, radix: 16)
        return bytes + "crc32c \(String(repeating: "0", count: 8 - digits.count))\(digits)\n".utf8
    }

    /// The contents without the line; nil if they do not match it.
    static func verified(_ file: [UInt8]) -> [UInt8]? {
        let bytes = Array(file.dropLast(byteCount))
        return file == appended(to: bytes) ? bytes : nil
    }
}
