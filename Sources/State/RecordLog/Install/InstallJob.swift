package import Environment

/// The blocking part of installing a snapshot. ``PartitionLog/beginInstall(_:of:)`` creates it on the core, a worker thread runs it, and
/// ``PartitionLog/finishInstall(_:_:of:)`` receives the result.
///
/// The job syncs the old and the new segments, and writes the manifest under a temporary name. It then moves the new segments into the
/// partition's directory, without overwriting an old one, and renames the manifest. A crash at any point leaves either the old or the new
/// manifest, with all the files that it lists.
package struct InstallJob: Sendable {
    let disk: any Disk
    /// The partition's directory.
    let directory: String
    /// The directory of the staged log.
    let stage: String
    var files: [DirtySegment] = []
    /// The staged segments to move into the partition's directory.
    var moves: [SegmentID] = []
    /// The generation that they get, so that their file names differ from those of the segments that they replace.
    var generation: UInt32 = 0
    var manifest: [UInt8] = []
    /// Segments whose files are removed after the install.
    var obsolete: [SegmentID] = []
    var isFirst: Bool

    /// Blocks.
    package func run() -> InstallResult {
        var result = InstallResult(generation: generation)
        do throws(DiskError) {
            for file in files { try file.sync() }
            try disk.writeWhole(manifest, to: path(SegmentFiles.manifestTemporary))
        } catch {
            result.failure = error
            return result
        }
        // The next steps dismantle the staged log. If one of them fails, only reopening the log can recover.
        result.isUndecided = true
        do throws(DiskError) {
            for base in moves {
                let target = SegmentID(baseOffset: base.baseOffset, generation: generation)
                try disk.rename("\(stage)/\(SegmentFiles.log(base))", to: path(SegmentFiles.log(target)))
                // A leftover index with this name may describe a different file.
                for name in SegmentFiles.indexes(target) { try disk.removeIfThere(path(name)) }
            }
            if !moves.isEmpty { try disk.syncDirectory(directory) }
            try disk.rename(path(SegmentFiles.manifestTemporary), to: path(SegmentFiles.manifest))
            try disk.syncDirectory(directory)
            if isFirst, let parent = directory.lastIndex(of: "/").map({ directory[..<$0] }) { try disk.syncDirectory(String(parent)) }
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

/// The result of an ``InstallJob``.
package struct InstallResult: Sendable {
    /// The snapshot's manifest has durably replaced the partition's manifest.
    package internal(set) var isDurable = false
    /// The job failed midway: the disk may hold either the old or the new state.
    package internal(set) var isUndecided = false
    /// The error, if any. If ``isDurable`` is true, only the removal of obsolete files failed.
    package internal(set) var failure: DiskError?
    var removed: [SegmentID] = []
    /// See ``InstallJob/generation``.
    let generation: UInt32
}
