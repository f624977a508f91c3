import Environment

/// The part of a checkpoint that waits for the disk. Made on the core by ``PartitionLog/beginCheckpoint(applied:ownerState:)``, run on a lane,
/// its result brought back to ``PartitionLog/finishCheckpoint(_:)``.
///
/// Order: the segments' bytes, then the manifest under another name, then its name, then the files it no longer names go. A crash anywhere
/// leaves the old manifest with all it names, or the new one.
public struct CheckpointJob: Sendable {
    let disk: any Disk
    let directory: String
    /// Dirty segment files.
    var files: [any DiskFile] = []
    var manifest: [UInt8] = []
    /// Segments whose indexes are to be written, completed if they lack something.
    var unindexed: [SegmentReader] = []
    /// What will be durable: segment and bytes.
    var sizes: [(segment: SegmentID, size: Int64)] = []
    var applied: AppliedPosition
    var cleanedUpTo: Int64
    /// Segments that are gone.
    var obsolete: [SegmentID] = []
    /// Not even the partition's directory is known to be durable.
    var isFirst: Bool
    var mutant: Mutant?

    /// Does it. Blocks.
    public func run() -> CheckpointResult {
        var result = CheckpointResult(applied: applied, cleanedUpTo: cleanedUpTo, sizes: sizes)
        do throws(DiskError) {
            if mutant != .segmentNotSynced {
                for file in files { try file.sync() }
            }
            for var reader in unindexed {
                guard let bytes = try index(of: &reader) else { continue }
                // Written in place: damage shows in its checksum, and it can be made anew.
                try disk.writeWhole(bytes, to: "\(directory)/\(SegmentFiles.index(reader.id))")
                result.indexed.append(reader)
            }
            try disk.replace("\(directory)/\(SegmentFiles.manifest)", with: manifest)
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

    /// - Returns: nil if the segment is damaged: whoever reads it is told.
    private func index(of reader: inout SegmentReader) throws(DiskError) -> [UInt8]? {
        do throws(RecordLogError) {
            return try reader.encodedIndex()
        } catch {
            if case .disk(let failure) = error, error.damagedFile == nil { throw failure }
            return nil
        }
    }
}
