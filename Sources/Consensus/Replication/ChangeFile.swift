import CChecksums
package import Environment
package import NIOCore

/// A file to which checkpoints append what has changed, so that they need not write a large state again. All calls block.
///
/// It consists of frames: a length, a CRC-32C and the bytes. The file cannot tell a torn append from damage, so its owner must know how
/// many frames it needs.
package struct ChangeFile: Sendable {
    package let path: String
    /// Where the next frame begins.
    package private(set) var length: Int64 = 0

    private static let headerBytes = 8

    package init(path: String) { self.path = path }

    /// Reads the frames up to the first that is not intact, and continues after the last of them. A missing file has none.
    package mutating func read(from disk: any Disk, framesMax: Int = .max) throws(DiskError) -> [ByteBuffer] {
        var bytes = ByteBuffer(bytes: try disk.exists(path) ? disk.contents(path, max: .max) ?? [] : [])
        var frames: [ByteBuffer] = []
        length = 0
        while frames.count < framesMax, let (size, crc) = bytes.readMultipleIntegers(as: (UInt32, UInt32).self),
            let frame = bytes.readSlice(length: Int(size)), crc == Self.checksum(frame)
        {
            frames.append(frame)
            length += Int64(Self.headerBytes + frame.readableBytes)
        }
        return frames
    }

    /// Durably adds a frame, and drops whatever a failed append has left. The first frame replaces the file atomically.
    /// - Returns: false if the file has lost earlier frames. Nothing is written then.
    package mutating func append(_ frame: ByteBuffer, on disk: any Disk) throws(DiskError) -> Bool {
        var header = ByteBuffer()
        header.writeMultipleIntegers(UInt32(frame.readableBytes), Self.checksum(frame))
        let bytes = Array(header.readableBytesView) + frame.readableBytesView
        let end = length + Int64(bytes.count)
        if length == 0 {
            try disk.replace(path, with: bytes)
        } else {
            guard try isComplete(on: disk) else { return false }
            let file = try disk.open(path, .readWrite)
            do throws(DiskError) {
                try bytes.withUnsafeBufferPointer { [length] (raw) throws(DiskError) in
                    try file.write(at: length, [UnsafeRawBufferPointer(raw)])
                }
            } catch {
                // On a full disk, a part of the frame must not keep the space.
                try file.truncate(to: length)
                throw error
            }
            if try file.size() > end { try file.truncate(to: end) }
            try file.sync()
        }
        length = end
        return true
    }

    /// Whether the file is as long as its frames.
    package func isComplete(on disk: any Disk) throws(DiskError) -> Bool {
        guard try disk.exists(path) else { return length == 0 }
        return try disk.open(path, .read).size() >= length
    }

    /// The length is the seed, so that a run of zeros is no frame.
    private static func checksum(_ frame: ByteBuffer) -> UInt32 {
        frame.withUnsafeReadableBytes { martlet_crc32c(~UInt32(truncatingIfNeeded: $0.count), $0.baseAddress, $0.count) }
    }
}
