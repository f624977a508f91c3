import Environment
import NIOCore

/// The blocking part of a checkpoint. ``PartitionLog/beginCheckpoint(applied:ownerState:)`` creates it on the core, a worker thread runs
/// it, and ``PartitionLog/finishCheckpoint(_:)`` receives the result.
///
/// The job writes the manifest under a temporary name, syncs it with its new pages and the segments, renames it, and then removes the
/// obsolete files. A crash at any point leaves either the old or the new manifest, with all the files that it lists.
/// A ``MirroredManifest`` that exists already is overwritten instead of renamed.
package struct CheckpointJob: Sendable {
    /// A sync commits all changes that the file system has pending. Jobs that take each step together therefore share these commits.
    private enum Step {
        case writeOut, sync, rename, syncDirectory, removeObsolete
    }

    let disk: any Disk
    let directory: String
    /// Dirty segment files.
    var files: [DirtySegment] = []
    /// The first step calls it.
    var encodeManifest: (@Sendable () -> CheckpointBytes)?
    var pageFiles = PageFiles()
    var suspectsPageFiles = false
    /// See ``RecordLogLimits/checkpointPageEntries``; nil if the manifest must be a single file.
    var pageEntries: Int?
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
    /// Whether the new manifest should be a ``MirroredManifest``.
    var mirrorsManifest = false
    /// Whether the current one is, with two durable halves.
    var mayOverwriteManifest = false

    private var step = Step.writeOut
    private var manifest: [UInt8] = []
    /// Nil if the manifest replaces the current one by a rename.
    private var overwriting: MirroredManifest?
    private var pageUse = PageFiles.Use()
    private var indexed: [SegmentReader] = []
    /// Why the disk could not take the temporary manifest.
    private var shortage: DiskError?

    private var pageDirectory: PageDirectory { PageDirectory(disk: disk, path: directory) }
    private var manifestPath: String { "\(directory)/\(SegmentFiles.manifest)" }
    private var temporaryPath: String { "\(directory)/\(SegmentFiles.manifestTemporary)" }

    init(disk: any Disk, directory: String, applied: AppliedPosition, cleanedUpTo: Int64, isFirst: Bool, reserve: ManifestReserve?) {
        self.disk = disk
        self.directory = directory
        self.applied = applied
        self.cleanedUpTo = cleanedUpTo
        self.isFirst = isFirst
        self.reserve = reserve
    }

    /// Runs all remaining steps. Blocks.
    package func run() -> CheckpointResult {
        var job = self
        while true {
            if let result = job.advance() { return result }
        }
    }

    /// Runs the next step. Blocks.
    /// - Returns: nil if further steps remain.
    package mutating func advance() -> CheckpointResult? {
        do throws(DiskError) {
            switch step {
            case .writeOut:
                if suspectsPageFiles { pageFiles.suspectAll() }
                if let encode = encodeManifest.take() { try writePages(of: encode()) }
                for file in files { try file.writeOut() }
                if mirrorsManifest { try mirrorManifest() }
                if overwriting == nil { try writeTemporaryManifest() }
                step = .sync
            case .sync:
                try pageFiles.sync(pageUse, in: pageDirectory)
                for file in files { try file.sync() }
                try writeIndexes()
                if shortage == nil, overwriting == nil { try disk.open(temporaryPath, .readWrite).sync() }
                step = .rename
            case .rename:
                if overwriting == nil { try replaceManifest() }
                step = .syncDirectory
            case .syncDirectory:
                try disk.syncDirectory(directory)
                if isFirst, let end = directory.lastIndex(of: "/") { try disk.syncDirectory(String(directory[..<end])) }
                // Only now are the names of new segments durable.
                try overwriting?.overwrite(manifestPath, on: disk)
                step = .removeObsolete
            case .removeObsolete: return removeObsolete()
            }
            return nil
        } catch {
            return CheckpointResult(
                applied: applied, cleanedUpTo: cleanedUpTo, sizes: sizes, pageFiles: pageFiles, indexed: indexed, failure: error)
        }
    }

    private mutating func writePages(of content: CheckpointBytes) throws(DiskError) {
        if let pageEntries, !content.parts.isEmpty {
            manifest = Manifest.file(withPages: try pageFiles.write(content, tableEntries: pageEntries, &pageUse, in: pageDirectory))
        } else {
            manifest = Manifest.file(content.joined)
        }
    }

    private mutating func mirrorManifest() throws(DiskError) {
        guard let mirrored = MirroredManifest(manifest) else {
            mirrorsManifest = false
            return
        }
        if mayOverwriteManifest, try mirrored.fits(manifestPath, on: disk) { overwriting = mirrored } else { manifest = mirrored.file }
    }

    /// The file is closed until its sync, so that many jobs need few descriptors. The write-out reports any failed write before that.
    private mutating func writeTemporaryManifest() throws(DiskError) {
        do throws(DiskError) {
            try disk.writeWhole(manifest, to: temporaryPath, syncs: false).writeOut(from: 0, count: manifest.count)
        } catch {
            guard error.kind == .noSpace else { throw error }
            shortage = error
        }
    }

    /// On a full disk, a later checkpoint writes the rest.
    private mutating func writeIndexes() throws(DiskError) {
        do throws(DiskError) {
            for var reader in unindexed {
                guard let bytes = try index(of: &reader) else { continue }
                // Writing in place is safe: the checksum detects a torn index, and the index can be rebuilt.
                try disk.writeWhole(bytes, to: "\(directory)/\(SegmentFiles.index(reader.id))")
                indexed.append(reader)
            }
        } catch {
            guard error.kind == .noSpace else { throw error }
        }
    }

    private func replaceManifest() throws(DiskError) {
        do throws(DiskError) {
            if let shortage { throw shortage }
            try disk.rename(temporaryPath, to: manifestPath)
        } catch {
            guard error.kind == .noSpace, !obsolete.isEmpty, let reserve else { throw error }
            try reserve.replaceManifest(in: directory, with: manifest, obsolete: obsolete, on: disk)
        }
    }

    private func removeObsolete() -> CheckpointResult {
        var result = CheckpointResult(
            applied: applied, cleanedUpTo: cleanedUpTo, sizes: sizes, pageFiles: pageFiles, indexed: indexed, isDurable: true)
        result.hasMirroredManifest = mirrorsManifest
        do throws(DiskError) {
            for segment in obsolete {
                for name in SegmentFiles.all(segment) { try disk.removeIfThere("\(directory)/\(name)") }
                result.removed.append(segment)
            }
            try result.pageFiles.removeAll(outside: pageUse, in: pageDirectory)
            result.evictablePages = pageUse.evictable
        } catch {
            result.failure = error
        }
        return result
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
