import KafkaRecords
import NIOCore

/// Writes a tar archive in the POSIX format (ustar).
struct TarArchive {
    private static let blockSize = 512

    /// The files' modification time, in seconds since the Unix epoch.
    private let time: Int
    private var bytes = ByteBuffer()

    init(time: Int) { self.time = time }

    /// - Parameter path: at most 100 bytes.
    mutating func add(_ path: String, _ content: ByteBuffer) {
        precondition(path.utf8.count <= 100, "a path in a tar archive must fit its header")
        var header = [UInt8](repeating: 0, count: Self.blockSize)
        func put(_ text: String, at offset: Int) { header.replaceSubrange(offset..<offset + text.utf8.count, with: text.utf8) }
        func put(_ number: Int, digits: Int, at offset: Int) {
            let octal = String(number, radix: 8)
            put(String(repeating: "0", count: digits - octal.count) + octal + "\0", at: offset)
        }
        put(path, at: 0)
        put(0o600, digits: 7, at: 100)
        put(0, digits: 7, at: 108)  // the owner
        put(0, digits: 7, at: 116)  // the group
        put(content.readableBytes, digits: 11, at: 124)
        put(time, digits: 11, at: 136)
        put("0", at: 156)  // a regular file
        put("ustar\u{0}00", at: 257)
        // The checksum counts its own field as spaces.
        put(String(repeating: " ", count: 8), at: 148)
        put(header.reduce(0) { $0 + Int($1) }, digits: 6, at: 148)
        bytes.writeBytes(header)
        bytes.writeImmutableBuffer(content)
        bytes.writeRepeatingByte(0, count: (Self.blockSize - content.readableBytes % Self.blockSize) % Self.blockSize)
    }

    /// The complete archive, compressed with gzip.
    func compressed() throws -> ByteBuffer {
        var archive = bytes
        archive.writeRepeatingByte(0, count: 2 * Self.blockSize)
        var output = ByteBuffer()
        try archive.withUnsafeReadableBytes { try CompressionCodec.gzip.compress($0, into: &output) }
        return output
    }
}
