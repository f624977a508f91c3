package import Environment
import Synchronization

/// Lets a checkpoint replace its manifest on a disk without a free block, so that it can then remove deleted segments. Thread-safe.
///
/// The manifest overwrites a file that already has its blocks, which then takes the manifest's name. Deleting a file for its space would
/// not do: another program can take that space, and ext4 may keep it for root.
package final class ManifestReserve: Sendable {
    private static let directory = "reserve"
    private static let paths: [String] = (1...4).map { "\(directory)/\($0)" }

    private let fileBytes: Int
    /// The last free bytes belong to the journal.
    private let freeBytesMin: Int64
    /// Held while the files are in use.
    private let lock = Mutex<Void>(())
    private let isComplete = Atomic<Bool>(false)

    package init(_ limits: JournalLimits) {
        // Together, the files hold the manifest of a partition with as many short-lived producers as the default limit allows.
        fileBytes = Int(min(1 << 20, limits.freeBytesReserve / 64))
        freeBytesMin = limits.freeBytesReserve / 4
    }

    /// Whether ``restock(in:)`` has work to do. Does not block.
    package var needsRestocking: Bool { !isComplete.load(ordering: .relaxed) }

    /// Creates the missing files. Blocks.
    package func restock(in environment: any NodeEnvironment) {
        do throws(DiskError) {
            try lock.withLock { (_) throws(DiskError) in try createFiles(on: environment.disk) }
        } catch {
            guard error.kind != .syncFailed else { return environment.crash(error.description) }
            environment.log(error.isShortage ? .debug : .warning, "cannot reserve space for deletions yet: \(error)")
        }
    }

    private func createFiles(on disk: any Disk) throws(DiskError) {
        guard try disk.freeBytes() >= freeBytesMin else { return }
        try disk.createDirectory(Self.directory)
        for path in Self.paths where try disk.open(path, .create).size() < fileBytes {
            // After a crash during its rename, a used file may still be a manifest.
            try disk.remove(path)
            try disk.writeWhole([UInt8](repeating: 0, count: fileBytes), to: path)
        }
        try disk.syncPath(Self.directory)
        isComplete.store(true, ordering: .relaxed)
    }

    /// Durably replaces the manifest in a log's directory. Blocks.
    /// - Parameter obsolete: the segments that the manifest no longer lists. Their index files are used first: no client reads them, and
    ///   a log rebuilds them if it must.
    func replaceManifest(in directory: String, with bytes: [UInt8], obsolete: [SegmentID], on disk: any Disk) throws(DiskError) {
        let manifest = "\(directory)/\(SegmentFiles.manifest)"
        for segment in obsolete where try Self.reuse("\(directory)/\(SegmentFiles.index(segment))", as: manifest, bytes, on: disk) {
            return try disk.syncDirectory(directory)
        }
        try lock.withLock { (_) throws(DiskError) in
            isComplete.store(false, ordering: .relaxed)
            for path in Self.paths where try Self.reuse(path, as: manifest, bytes, on: disk) {
                try disk.syncDirectory(directory)
                return try disk.syncDirectory(Self.directory)
            }
            // The manifest is larger than a file, or the file system needs blocks to overwrite or rename one.
            for path in Self.paths { try disk.removeIfThere(path) }
            try disk.replace(manifest, with: bytes)
        }
    }

    /// - Returns: false if the file is missing or too small.
    private static func reuse(_ path: String, as manifest: String, _ bytes: [UInt8], on disk: any Disk) throws(DiskError) -> Bool {
        guard try disk.exists(path) else { return false }
        do throws(DiskError) {
            try disk.writeWhole(bytes, to: path)
            try disk.rename(path, to: manifest)
            return true
        } catch {
            guard error.kind == .noSpace else { throw error }
            return false
        }
    }
}
