import CLinuxFiles
package import Environment
import Glibc

/// An ``Environment/Disk`` backed by a local data directory.
///
/// Paths are relative to that directory, and the empty path is the directory itself. The directory stays locked (`flock` on its `lock`
/// file) until this object and all its files are released, because two processes writing to it would corrupt it.
package final class PosixDisk: Disk {
    /// The data directory as it was given.
    package let directory: String
    let root: PosixDescriptor
    private let lock: PosixDescriptor
    /// Whether the file system's free space reflects a write only after write-back, as in btrfs.
    private let countsLate: Bool
    /// Whether a write to allocated space needs no other space. A copy-on-write file system accepts `fallocate`, but does not keep that
    /// promise. An overlay or a network file system may be on top of one.
    private let canAllocate: Bool
    private let metadataWriteback: MetadataWriteback?
    let spares = SpareFiles()
    private let shortages = ShortageRecorder()
    private let counters = TrafficCounters()
    let pacer = DiskPacer()

    /// The name of the lock file in the data directory.
    package static let lockName = "lock"

    /// Opens the data directory and locks it; creates it, with its parents, if it is missing.
    ///
    /// - Throws: ``DataDirectoryError/locked(directory:)`` if another process has it open.
    package init(directory: String) throws(DataDirectoryError) {
        self.directory = directory
        do {
            try Self.createDirectory(directory, below: AT_FDCWD)
            root = try PosixDescriptor.open(directory, below: AT_FDCWD, O_RDONLY | O_DIRECTORY)
            lock = try PosixDescriptor.open(Self.lockName, below: root.number, O_RDWR | O_CREAT)
            let fileSystem = try Self.fileSystem(of: root)
            countsLate = fileSystem == "btrfs"
            canAllocate = fileSystem == "ext4" || fileSystem == "xfs"
            metadataWriteback = fileSystem == "ext4" ? MetadataWriteback(below: root) : nil
        } catch {
            throw .unusable(directory: directory, error)
        }
        while flock(lock.number, LOCK_EX | LOCK_NB) != 0 {
            if errno == EINTR { continue }
            if errno == EWOULDBLOCK { throw .locked(directory: directory) }
            throw .unusable(directory: directory, .last("lock", Self.lockName))
        }
    }

    package func createDirectory(_ path: String) throws(DiskError) {
        try shortages.watching { () throws(DiskError) in try Self.createDirectory(path, below: root.number) }
    }

    package func list(_ directory: String) throws(DiskError) -> [String] {
        try shortages.watching { () throws(DiskError) in try PosixDirectory.names(in: directory, below: root.number) }
    }

    package func noteDelayedWrite() { metadataWriteback?.noteWrite() }

    package func takeShortage() -> DiskError? { shortages.take() }

    package var traffic: DiskTraffic { counters.traffic }

    package var backgroundRate: Int64? { pacer.rate.map { Int64($0) } }

    package func exists(_ path: String) throws(DiskError) -> Bool {
        if path.isEmpty || faccessat(root.number, path, F_OK, 0) == 0 { return true }
        if errno == ENOENT { return false }
        throw .last("look up", path)
    }

    package func identity(ofFile path: String) throws(DiskError) -> FileIdentity? {
        var status = stat()
        guard fstatat(root.number, path, &status, 0) == 0 else { throw .last("look up", path) }
        // Old container runtimes reject `statx`, and some file systems report a birth time of zero.
        var extended = martlet_file_status()
        let result = statx(root.number, path, 0, martlet_birth_time, &extended)
        let hasBirthTime = result == 0 && extended.mask & martlet_birth_time != 0 && extended.birth_seconds > 0
        let second: Int64 = 1_000_000_000
        let birthTime = Int64(extended.birth_seconds) &* second &+ Int64(extended.birth_nanoseconds)
        let changeTime = Int64(status.st_ctim.tv_sec) &* second &+ Int64(status.st_ctim.tv_nsec)
        return FileIdentity(inode: UInt64(status.st_ino), birthTime: hasBirthTime ? birthTime : nil, changeTime: changeTime)
    }

    package func open(_ path: String, _ mode: OpenMode) throws(DiskError) -> any DiskFile {
        let flags =
            switch mode {
            case .read: O_RDONLY
            case .readWrite: O_RDWR
            case .create: O_RDWR | O_CREAT
            }
        let file = try shortages.watching { () throws(DiskError) in try PosixDescriptor.open(path, below: root.number, flags) }
        return PosixFile(file, path: path, lock: lock, counters: counters, pacer: pacer, canAllocate: canAllocate)
    }

    package func createPromptly(_ path: String) throws(DiskError) -> any DiskFile {
        spares.link(to: path, below: root)
        return try open(path, .create)
    }

    package func remove(_ path: String) throws(DiskError) {
        // Never shrink the file first. Sockets may still hold its pages, and not every file system reports its other links.
        if unlinkat(root.number, path, 0) == 0 { return }
        if errno == EISDIR && unlinkat(root.number, path, AT_REMOVEDIR) == 0 { return }
        throw .last("remove", path)
    }

    package func rename(_ from: String, to: String) throws(DiskError) {
        if renameat(root.number, from, root.number, to) != 0 { throw .last("rename", from) }
    }

    package func link(_ path: String, as name: String) throws(DiskError) {
        if linkat(root.number, path, root.number, name, AT_SYMLINK_FOLLOW) != 0 { throw .last("link", path) }
    }

    package func syncDirectory(_ path: String) throws(DiskError) {
        let directory: PosixDescriptor
        do throws(DiskError) {
            directory = try PosixDescriptor.open(path, below: root.number, O_RDONLY | O_DIRECTORY)
        } catch {
            guard error.kind == .tooManyFiles else { throw error }
            // The caller cannot undo its renames. Syncing the whole file system is slow, but needs no new descriptor.
            if syncfs(root.number) != 0 { throw DiskError(.syncFailed, operation: "sync directory", path: path) }
            return
        }
        while fsync(directory.number) != 0 {
            if errno != EINTR { throw DiskError(.syncFailed, operation: "sync directory", path: path) }
        }
    }

    /// The space available to an unprivileged process. It excludes the blocks reserved for root.
    package func freeBytes() throws(DiskError) -> Int64 {
        let free = try root.volumeBytes(\.f_bavail, of: directory)
        // Dirty pages cannot exceed the machine's memory, so they cannot fill a disk with more free space than that.
        guard countsLate, free < Self.memoryBytes else { return free }
        // A lower bound, because the dirty pages include writes to other disks.
        var atLeast: Int64 = 0
        do throws(DiskError) {
            atLeast = free - (try Self.unwrittenBytes())
        } catch {
            guard error.kind == .tooManyFiles else { throw error }
        }
        if atLeast >= Self.plenty { return atLeast }
        let writeAll: UInt = 0x9408  // BTRFS_IOC_SYNC
        // If the sync fails, fall back to the lower bound.
        if ioctl(root.number, writeAll, Int32(0)) != 0 { return max(0, atLeast) }
        return try root.volumeBytes(\.f_bavail, of: directory)
    }

    /// Above this much free space, the lower bound is accurate enough.
    private static let plenty: Int64 = 256 << 20

    package func totalBytes() throws(DiskError) -> Int64 { try root.volumeBytes(\.f_blocks, of: directory) }

    private static let memoryBytes = Int64(sysconf(Int32(_SC_PHYS_PAGES))) * Int64(sysconf(Int32(_SC_PAGESIZE)))

    private static func createDirectory(_ path: String, below root: Int32) throws(DiskError) {
        if path.isEmpty || mkdirat(root, path, PosixDescriptor.directoryMode) == 0 { return }
        switch errno {
        case EEXIST: return
        case ENOENT:
            guard let slash = path.utf8.lastIndex(of: UInt8(ascii: "/")), slash != path.startIndex else { break }
            try createDirectory(String(path[..<slash]), below: root)
            if mkdirat(root, path, PosixDescriptor.directoryMode) == 0 || errno == EEXIST { return }
        default: break
        }
        throw .last("create directory", path)
    }
}
