import Environment
import NIOCore

/// A manifest file with two copies, which a checkpoint overwrites in place. Since `FeatureLevel.checkpointPages`.
///
/// Creating and renaming a file changes the directory's block. ext4 writes those blocks every 30 s, and with 1,000 partitions the journal's
/// syncs wait behind them.
///
/// Each half of the file consists of whole disk blocks, big-endian:
///
///     0 magic "MMAN" | 4 version 4 | 6 reserved 2 | 8 length 4 | 12 a manifest file of version 1 to 3 | zeros
///
/// A checkpoint writes and syncs one half after the other, so a crash can tear only one. The first intact half counts. Both are equal once
/// the checkpoint has finished, so later damage to one cannot bring back an older manifest.
struct MirroredManifest {
    private static let prefix: [UInt8] = Array("MMAN".utf8) + [0, 4, 0, 0]
    private static let headerBytes = 12
    private static let blockBytes = 4 << 10
    /// Writing a larger manifest twice would cost more than the rename.
    private static let halfBytesMax = 64 << 10

    private let half: [UInt8]

    /// - Returns: nil if the manifest is too large.
    init?(_ manifest: [UInt8]) {
        let size = (Self.headerBytes + manifest.count + Self.blockBytes - 1) / Self.blockBytes * Self.blockBytes
        guard size <= Self.halfBytesMax else { return nil }
        var buffer = ByteBuffer(bytes: Self.prefix)
        buffer.writeInteger(UInt32(manifest.count))
        buffer.writeBytes(manifest)
        buffer.writeRepeatingByte(0, count: size - buffer.readableBytes)
        half = Array(buffer.readableBytesView)
    }

    /// The content of a new file.
    var file: [UInt8] { half + half }

    /// Whether the file at the path has halves of the right size. Blocks.
    func fits(_ path: String, on disk: any Disk) throws(DiskError) -> Bool {
        guard try disk.exists(path) else { return false }
        return try disk.open(path, .read).size() == Int64(2 * half.count)
    }

    /// Blocks.
    /// - Precondition: the file ``fits(_:on:)``, and both of its halves are durable.
    func overwrite(_ path: String, on disk: any Disk) throws(DiskError) {
        let file = try disk.open(path, .readWrite)
        for position in [0, Int64(half.count)] {
            try half.withUnsafeBufferPointer { (raw) throws(DiskError) in try file.write(at: position, [UnsafeRawBufferPointer(raw)]) }
            try file.sync()
        }
    }

    /// The manifest in the first intact half of a file; nil if there is none, or if the file is a manifest itself.
    static func manifest(in file: [UInt8]) -> [UInt8]? {
        guard file.count.isMultiple(of: 2 * blockBytes), file.count <= 2 * halfBytesMax else { return nil }
        let size = file.count / 2
        if let first = manifest(inHalf: file[..<size]) { return first }
        // The owner's state in an ordinary manifest could look like a second half.
        return ByteReader(checksummed: file) == nil ? manifest(inHalf: file[size...]) : nil
    }

    private static func manifest(inHalf half: ArraySlice<UInt8>) -> [UInt8]? {
        var reader = ByteReader(verified: Array(half))
        guard reader.readBytes(prefix.count)?.elementsEqual(prefix) == true, let length = reader.read(UInt32.self),
            let manifest = reader.readBytes(Int(length)).map({ Array($0) })
        else { return nil }
        return ByteReader(checksummed: manifest) == nil ? nil : manifest
    }
}
