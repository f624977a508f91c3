package import Environment
import Glibc

/// Read-only access to a data directory. It takes no lock and modifies nothing, so a node may be running on the directory.
package final class ReadOnlyDisk: Disk {
    /// The directory as it was given.
    package let directory: String
    private let root: PosixDescriptor

    /// - Throws: ``Environment/DiskError`` if there is no such directory.
    package init(directory: String) throws(DiskError) {
        self.directory = directory
        root = try PosixDescriptor.open(directory, below: AT_FDCWD, O_RDONLY | O_DIRECTORY)
    }

    package func list(_ directory: String) throws(DiskError) -> [String] { try PosixDirectory.names(in: directory, below: root.number) }

    package func exists(_ path: String) throws(DiskError) -> Bool {
        if path.isEmpty || faccessat(root.number, path, F_OK, 0) == 0 { return true }
        if errno == ENOENT { return false }
        throw .last("look up", path)
    }

    /// - Throws: also for any mode but `.read`.
    package func open(_ path: String, _ mode: OpenMode) throws(DiskError) -> any DiskFile {
        guard case .read = mode else { throw refused("open for writing", path) }
        return PosixFile(try PosixDescriptor.open(path, below: root.number, O_RDONLY), path: path, lock: root, counters: TrafficCounters())
    }

    package func freeBytes() throws(DiskError) -> Int64 { 0 }
    package func totalBytes() throws(DiskError) -> Int64 { 0 }
    package func keepsSpace(ofFilesIn directory: String) throws(DiskError) -> Bool { true }

    package func createDirectory(_ path: String) throws(DiskError) { throw refused("create directory", path) }
    package func remove(_ path: String) throws(DiskError) { throw refused("remove", path) }
    package func rename(_ from: String, to: String) throws(DiskError) { throw refused("rename", from) }
    package func syncDirectory(_ path: String) throws(DiskError) { throw refused("sync directory", path) }

    private func refused(_ operation: String, _ path: String) -> DiskError { DiskError(.io(EROFS), operation: operation, path: path) }
}
