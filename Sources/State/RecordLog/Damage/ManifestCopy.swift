package import Environment
import KafkaRecords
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
    /// - Parameters:
    ///   - checkpointed: a Raft index that the lost manifest covered.
    ///   - keepsFiles: the other replica may lack records, so the segment files that the log cannot use are set aside instead of deleted.
    /// - Returns: the paths of the files that were set aside.
    package func install(on disk: any Disk, directory: String, checkpointed: UInt64, keepsFiles: Bool) throws(DiskError) -> [String] {
        try disk.createDirectory(directory)
        let names = try disk.list(directory)
        let reusable = try reusableFiles(among: names, on: disk, directory: directory, checkpointed: checkpointed)
        let kept = Set(reusable + [SegmentFiles.manifest])
        var setAside: [String] = []
        for name in names where SegmentFiles.isOurs(name) {
            let path = "\(directory)/\(name)"
            if !kept.contains(name) {
                if keepsFiles, SegmentFiles.id(ofLog: name) != nil { setAside.append(try disk.keepDamagedFile(path)) }
                try disk.remove(path)
            } else if name != SegmentFiles.manifest {
                // The new manifest may cover bytes that no checkpoint of this replica has synced.
                try disk.open(path, .readWrite).sync()
            }
        }
        try disk.syncDirectory(directory)
        try disk.replace("\(directory)/\(SegmentFiles.manifest)", with: manifest.encoded())
        try disk.syncPath(directory)
        return setAside
    }

    /// Without compaction, a segment file with the same name holds the same committed batches on every replica. Uncommitted batches may
    /// follow them, unless the file ended at the same offset before the lost checkpoint.
    private func reusableFiles(among names: [String], on disk: any Disk, directory: String, checkpointed: UInt64) throws(DiskError)
        -> [String]
    {
        guard !manifest.hasHoles else { return [] }
        let local = names.compactMap(SegmentFiles.id(ofLog:))
        let ends = Dictionary(zip(local, local.dropFirst().map(\.baseOffset) + [.max])) { first, _ in first }
        let checkpointedEnd = manifest.marks.last(notAboveIndex: checkpointed)?.endOffset ?? 0
        var reusable: [String] = []
        for entry in manifest.segments where entry.id.generation == 0 {
            guard let end = ends[entry.id] else { continue }
            let name = SegmentFiles.log(entry.id)
            let isSettled = end == entry.endOffset && end <= checkpointedEnd
            if !isSettled, try !isCommitted(disk.open("\(directory)/\(name)", .read), entry) { continue }
            reusable.append(name)
        }
        return reusable
    }

    /// A leader gives each offset to one batch, so a batch is the committed one if it has the epoch that the manifest lists for its offset.
    private func isCommitted(_ file: any DiskFile, _ entry: Manifest.SegmentEntry) throws(DiskError) -> Bool {
        var scanner = BatchScanner(file, from: 0, offset: entry.id.baseOffset, limit: entry.size, chunkBytes: 16 << 10)
        do throws(RecordLogError) {
            while let header = try scanner.next()?.header {
                if let epoch = manifest.epochs.epoch(at: header.baseOffset), epoch != header.partitionLeaderEpoch { return false }
            }
            return true
        } catch {
            if case .disk(let failure) = error { throw failure }
        }
        // The log notices a short file when it opens, and keeps its intact batches. It would not notice a gap.
        return try file.size() < entry.size
    }
}

extension PartitionLog {
    /// The log's manifest as it is now, for a ``ManifestCopy`` on another replica.
    /// - Returns: a function that encodes it with the owner's state, on any thread.
    package func captureManifest(applied: AppliedPosition) -> @Sendable (ByteBuffer) -> ByteBuffer {
        fillSegmentPages()
        return { [recent = recentManifest(applied: applied), pages = segmentPages.pages] ownerState in
            ByteBuffer(bytes: Manifest.file(recent.content(after: pages, ownerState: CheckpointBytes(ownerState)).joined))
        }
    }
}
