package import Environment
package import NIOCore

/// Replaces a lost manifest with that of another replica. The log then opens with some or all segments missing, and a repair fetches them.
package struct ManifestCopy: Sendable {
    private let manifest: Manifest

    /// - Throws: if the bytes are not a manifest that this version can read.
    package init(_ bytes: ByteBuffer) throws(RecordLogError) {
        manifest = try Manifest(decoding: Array(bytes.readableBytesView), file: "the manifest of another replica")
    }

    /// The last Raft entry whose effect is in it.
    package var applied: AppliedPosition { manifest.applied }

    /// Blocks. After a crash in the middle, the old manifest is still there, and the copy starts again.
    package func install(on disk: any Disk, directory: String) throws(DiskError) {
        // Without compaction, a segment file with the same name holds the same batches on every replica.
        let reusable = manifest.segments.filter { $0.id.generation == 0 && !manifest.hasHoles }.map { SegmentFiles.log($0.id) }
        let kept = Set(reusable + [SegmentFiles.manifest])
        try disk.createDirectory(directory)
        for name in try disk.list(directory) where SegmentFiles.isOurs(name) {
            let path = "\(directory)/\(name)"
            if !kept.contains(name) {
                try disk.remove(path)
            } else if name != SegmentFiles.manifest {
                // The new manifest may cover bytes that no checkpoint of this replica has synced.
                try disk.open(path, .readWrite).sync()
            }
        }
        try disk.syncDirectory(directory)
        try disk.replace("\(directory)/\(SegmentFiles.manifest)", with: manifest.encoded())
        try disk.syncPath(directory)
    }
}

extension PartitionLog {
    /// The log's manifest as it is now, for a ``ManifestCopy`` on another replica.
    package func encodedManifest(applied: AppliedPosition, ownerState: ByteBuffer) -> ByteBuffer {
        ByteBuffer(bytes: manifest(applied: applied, ownerState: ownerState).encoded())
    }
}
