import Environment

/// The blocking part of a checkpoint. ``PartitionLog/beginCheckpoint(applied:ownerState:)`` creates it on the core, a worker thread runs
/// it, and ``PartitionLog/finishCheckpoint(_:)`` receives the result.
///
/// The job syncs the segments, writes the manifest under a temporary name, renames it, and then removes the obsolete files. A crash at any
/// point leaves either the old or the new manifest, with all the files that it lists.
package struct CheckpointJob: Sendable {
    let disk: any Disk
    let directory: String
    /// Dirty segment files.
    var files: [DirtySegment] = []
    var manifest: [UInt8] = []
    /// Segments whose index files must be written. An incomplete index is completed first.
    var unindexed: [SegmentReader] = []
    /// The size of each segment that this checkpoint makes durable.
    var sizes: [(segment: SegmentID, size: Int64)] = []
    var applied: AppliedPosition
    var cleanedUpTo: Int64
    /// Segments that have left the log, and whose files must be removed.
    var obsolete: [SegmentID] = []
    /// The partition's directory entry is not yet known to be durable.
    var isFirst: Bool
    /// Nil if the checkpoint may fail on a full disk.
    var reserve: ManifestReserve?

    /// Blocks.
    package func run() -> CheckpointResult {
        var result = CheckpointResult(applied: applied, cleanedUpTo: cleanedUpTo, sizes: sizes)
        do throws(DiskError) {
            for file in files { try file.sync() }
            try writeIndexes(&result)
            try writeManifest()
            if isFirst, let parent = directory.lastIndex(of: "/").map({ directory[..<$0] }) { try disk.syncDirectory(String(parent)) }
            result.isDurable = true
            for segment in obsolete {
                for name in SegmentFiles.all(segment) { try disk.removeIfThere("\(directory)/\(name)") }
                result.removed.append(segment)
            }
        } catch {
            result.failure = error
        }
        return result
    }

    /// On a full disk, a later checkpoint writes the rest.
    private func writeIndexes(_ result: inout CheckpointResult) throws(DiskError) {
        do throws(DiskError) {
            for var reader in unindexed {
                guard let bytes = try index(of: &reader) else { continue }
                // Writing in place is safe: the checksum detects a torn index, and the index can be rebuilt.
                try disk.writeWhole(bytes, to: "\(directory)/\(SegmentFiles.index(reader.id))")
                result.indexed.append(reader)
            }
        } catch {
            guard error.kind == .noSpace else { throw error }
        }
    }

    private func writeManifest() throws(DiskError) {
        do throws(DiskError) {
            try disk.replace("\(directory)/\(SegmentFiles.manifest)", with: manifest)
        } catch {
            guard error.kind == .noSpace, !obsolete.isEmpty, let reserve else { throw error }
            try reserve.replaceManifest(in: directory, with: manifest, obsolete: obsolete, on: disk)
        }
    }

    /// - Returns: nil if the segment is damaged. A later read reports the damage.
    private func index(of reader: inout SegmentReader) throws(DiskError) -> [UInt8]? {
        do throws(RecordLogError) {
            return try reader.encodedIndex()
        } catch {
            if case .disk(let failure) = error, error.damagedFile == nil { throw failure }
            return nil
        }
    }
}
