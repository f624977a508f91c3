package import Coordination
package import Environment
package import Raft

/// The metadata image in a file. It lets the journal drop the entries that it covers.
package struct MetadataCheckpoint: Sendable {
    /// The last entry that the image includes, and the Raft configuration at that entry.
    package var mark: SnapshotMark
    package var image: MetadataImage

    package init(mark: SnapshotMark, image: MetadataImage) {
        self.mark = mark
        self.image = image
    }

    private static let magic: UInt64 = 0x4D41_5254_4C45_544D  // "MARTLETM"

    /// Replaces the previous checkpoint. The new one is durable when this returns.
    package func write(to disk: any Disk, directory: String) throws(DiskError) {
        try ImageCheckpoint(mark: mark, image: image.encoded).write(to: disk, directory: directory, magic: Self.magic)
        // The directory itself may be new. Without this sync, a power loss could lose its entry, and the checkpoint with it.
        try disk.syncDirectory("")
    }

    /// - Returns: nil if there is none.
    package static func read(from disk: any Disk, directory: String) throws(ImageCheckpointError) -> MetadataCheckpoint? {
        guard let checkpoint = try ImageCheckpoint.read(from: disk, directory: directory, magic: magic) else { return nil }
        do throws(EntryCodingError) {
            return MetadataCheckpoint(mark: checkpoint.mark, image: try MetadataImage(decoding: checkpoint.image))
        } catch {
            throw .unreadable(ImageCheckpoint.path(directory), error)
        }
    }
}
