public import Environment

/// The part of putting a snapshot in place that waits for the disk. Made on the core by ``PartitionLog/beginInstall(_:of:)``, run on a lane, its
/// result brought back to ``PartitionLog/finishInstall(_:_:of:)``.
///
/// Order: the bytes of all segments, old and new; the new manifest under another name; the new segments move into the partition's directory, where
/// none of them takes the place of an old one; the manifest gets its name. A crash anywhere leaves the old manifest with all it names, or the new
/// one.
public struct InstallJob: Sendable {
    let disk: any Disk
    /// Of the partition.
    let directory: String
    /// Of the staged log.
    let stage: String
    var files: [any DiskFile] = []
    /// The segments that move, if there are any.
    var moves: [SegmentID] = []
    /// The generation that they get, so that their file names differ from those of the segments that they replace.
    var generation: UInt32 = 0
    var manifest: [UInt8] = []
    /// Segments that are gone with it.
    var obsolete: [SegmentID] = []
    var isFirst: Bool
    var mutant: Mutant?

    /// Does it. Blocks.
    public func run() -> InstallResult {
        var result = InstallResult(generation: generation)
        do throws(DiskError) {
            if mutant != .installNotSynced {
                for file in files { try file.sync() }
            }
            try disk.writeWhole(manifest, to: path(SegmentFiles.manifestTemporary), syncs: mutant != .installNotSynced)
        } catch {
            result.failure = error
            return result
        }
        // From here on the stage is no log any more: what begins must end, or be sorted out by a start.
        result.isUndecided = true
        do throws(DiskError) {
            for base in moves {
                let target = SegmentID(baseOffset: base.baseOffset, generation: generation)
                try disk.rename("\(stage)/\(SegmentFiles.log(base))", to: path(SegmentFiles.log(target)))
                // What an index from elsewhere says is not known to be about this file.
                for name in SegmentFiles.indexes(target) { try disk.removeIfThere(path(name)) }
            }
            if mutant != .installNotSynced {
                if !moves.isEmpty { try disk.syncDirectory(directory) }
                try disk.rename(path(SegmentFiles.manifestTemporary), to: path(SegmentFiles.manifest))
                try disk.syncDirectory(directory)
                if isFirst, let parent = directory.lastIndex(of: "/").map({ directory[..<$0] }) { try disk.syncDirectory(String(parent)) }
            } else {
                try disk.rename(path(SegmentFiles.manifestTemporary), to: path(SegmentFiles.manifest))
            }
            result.isUndecided = false
            result.isDurable = true
            try cleanUp(&result)
        } catch {
            result.failure = error
        }
        return result
    }

    private func cleanUp(_ result: inout InstallResult) throws(DiskError) {
        for base in obsolete {
            for name in SegmentFiles.all(base) { try disk.removeIfThere(path(name)) }
            result.removed.append(base)
        }
        try disk.removeAll(of: stage)
    }

    private func path(_ name: String) -> String { "\(directory)/\(name)" }
}

/// How putting a snapshot in place went.
public struct InstallResult: Sendable {
    /// The partition's manifest is the snapshot's.
    public internal(set) var isDurable = false
    /// After a failure: the disk may hold the old or the new.
    public internal(set) var isUndecided = false
    /// What went wrong, if anything. If ``isDurable`` all the same, only files to be removed were left.
    public internal(set) var failure: DiskError?
    var removed: [SegmentID] = []
    /// See ``InstallJob/generation``.
    let generation: UInt32
}
