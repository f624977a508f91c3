import Environment
import Glibc

/// An open file descriptor, closed when released.
final class PosixDescriptor: Sendable {
    let number: Int32

    /// New files and directories hold records and SCRAM keys, so other users get no access. The group may read, for backups.
    static let fileMode: mode_t = 0o640
    static let directoryMode: mode_t = 0o750

    private init(_ number: Int32) { self.number = number }

    deinit { close(number) }

    static func open(_ path: String, below root: Int32, _ flags: Int32) throws(DiskError) -> PosixDescriptor {
        PosixDescriptor(try openNumber(path, below: root, flags, operation: "open"))
    }

    /// Creates a file that has no name yet. Nil, with `errno` set, if that fails.
    static func openLinkable(below root: Int32) -> PosixDescriptor? {
        let unnamed: Int32 = 0o20000000 | O_DIRECTORY  // O_TMPFILE
        let number = openat(root, ".", unnamed | O_RDWR | O_CLOEXEC, fileMode)
        return number >= 0 ? PosixDescriptor(number) : nil
    }

    /// Creates a file that has no name, on the file system of a directory.
    /// - Parameter path: names the file in errors.
    static func openUnnamed(below root: Int32, for path: String) throws(DiskError) -> PosixDescriptor {
        if let file = openLinkable(below: root) { return file }
        guard errno == EOPNOTSUPP || errno == EISDIR else { throw .last("open", path) }
        // Not every file system has such files. There the file has a name for an instant.
        let name = ".martlet-\(UInt64.random(in: .min ... .max))"
        let file = try open(name, below: root, O_RDWR | O_CREAT | O_EXCL)
        guard unlinkat(root, name, 0) == 0 else { throw .last("remove", name) }
        return file
    }

    /// A size of the volume that holds this file.
    func volumeBytes(_ blocks: (statvfs) -> fsblkcnt_t, of path: String) throws(DiskError) -> Int64 {
        var figures = statvfs()
        while fstatvfs(number, &figures) != 0 {
            if errno != EINTR { throw .last("measure", path) }
        }
        let (bytes, overflow) = UInt64(blocks(figures)).multipliedReportingOverflow(by: UInt64(figures.f_frsize))
        return overflow ? .max : Int64(clamping: bytes)
    }

    /// Returns the raw descriptor, for calls that take ownership of it.
    static func openNumber(_ path: String, below root: Int32, _ flags: Int32, operation: String) throws(DiskError) -> Int32 {
        while true {
            // The data directory itself is the empty path.
            let number = openat(root, path.isEmpty ? "." : path, flags | O_CLOEXEC, fileMode)
            if number >= 0 { return number }
            if errno == EINTR { continue }
            var failure = DiskError.last(operation, path)
            // The kernel allocates the descriptor before it looks up the path. A new replica only needs to know that it has no files.
            if failure.kind == .tooManyFiles, flags & O_CREAT == 0, !path.isEmpty, faccessat(root, path, F_OK, 0) != 0, errno == ENOENT {
                failure.kind = .notFound
            }
            throw failure
        }
    }
}

extension DiskError {
    /// The error for the current `errno`.
    static func last(_ operation: String, _ path: String) -> DiskError { DiskError(errno: errno, operation: operation, path: path) }

    init(errno: Int32, operation: String, path: String) {
        let kind: Kind =
            switch errno {
            case ENOENT: .notFound
            case ENOSPC, EDQUOT: .noSpace
            case EMFILE, ENFILE: .tooManyFiles
            default: .io(errno)
            }
        self.init(kind, operation: operation, path: path)
    }
}
