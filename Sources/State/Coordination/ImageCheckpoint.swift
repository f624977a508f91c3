import CChecksums
public import Environment
public import NIOCore
public import Raft

/// A Raft group's full image in a file, so that the journal may drop the entries that it covers. The layout is: magic, length, CRC-32C, the
/// index, term and Raft configuration of the last included entry, and the image.
public struct ImageCheckpoint: Sendable {
    /// The last included entry, and the Raft configuration at that entry.
    public var mark: SnapshotMark
    /// The image, in its owner's encoding.
    public var image: ByteBuffer

    public init(mark: SnapshotMark, image: ByteBuffer) {
        self.mark = mark
        self.image = image
    }

    /// The largest file that the 32-bit length field can describe.
    private static let bytesMax = 16 + Int(UInt32.max)

    /// Replaces the previous checkpoint. The file is durable on return, but the caller must sync the parent of `directory`.
    /// - Parameter magic: the first bytes of the file, which identify the kind of image.
    public func write(to disk: any Disk, directory: String, magic: UInt64) throws(DiskError) {
        var body = ByteBuffer()
        body.writeInteger(mark.index.rawValue)
        body.writeInteger(mark.term.rawValue)
        mark.configuration.encode(into: &body)
        body.writeImmutableBuffer(image)
        var bytes = ByteBuffer()
        bytes.reserveCapacity(body.readableBytes + 16)
        bytes.writeInteger(magic)
        bytes.writeInteger(UInt32(body.readableBytes))
        bytes.writeInteger(Self.checksum(body))
        bytes.writeImmutableBuffer(body)
        try disk.createDirectory(directory)
        try disk.replace(Self.path(directory), with: Array(bytes.readableBytesView))
    }

    /// - Returns: nil if there is none.
    public static func read(from disk: any Disk, directory: String, magic: UInt64) throws(ImageCheckpointError) -> ImageCheckpoint? {
        let path = path(directory)
        let contents: [UInt8]?
        do throws(DiskError) {
            guard try disk.exists(path) else { return nil }
            contents = try disk.contents(path, max: bytesMax)
        } catch {
            throw .disk(error)
        }
        guard let contents else { throw .damaged(path) }
        var bytes = ByteBuffer(bytes: contents)
        guard bytes.readInteger(as: UInt64.self) == magic, let (length, crc) = bytes.readMultipleIntegers(as: (UInt32, UInt32).self),
            Int(length) == bytes.readableBytes, crc == checksum(bytes),
            let (index, term) = bytes.readMultipleIntegers(as: (UInt64, UInt64).self), let configuration = Configuration(reading: &bytes)
        else { throw .damaged(path) }
        return ImageCheckpoint(mark: SnapshotMark(index: LogIndex(index), term: Term(term), configuration: configuration), image: bytes)
    }

    public static func path(_ directory: String) -> String { directory + "/checkpoint" }

    private static func checksum(_ body: ByteBuffer) -> UInt32 {
        body.withUnsafeReadableBytes { martlet_crc32c(0, $0.baseAddress, $0.count) }
    }
}

/// Why a checkpoint cannot be used.
public enum ImageCheckpointError: Error, Sendable, CustomStringConvertible {
    case disk(DiskError)
    case damaged(String)
    case unreadable(String, EntryCodingError)

    public var description: String {
        switch self {
        case .disk(let error): error.description
        case .damaged(let path):
            "\(path): the checkpoint is damaged"
        case .unreadable(let path, let error): "\(path): \(error)"
        }
    }
}
