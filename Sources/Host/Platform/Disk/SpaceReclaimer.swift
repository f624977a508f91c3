import CLinuxFiles
import Environment
import Glibc

/// Frees the space of removed files gradually, on its own thread.
///
/// On a file system mounted with `discard`, every sync waits while freed blocks are trimmed. Deleting old segments in one step stalled
/// producers for a quarter of a second.
final class SpaceReclaimer: Sendable {
    /// Files up to this size are freed immediately.
    private static let smallBytes: Int64 = 8 << 20
    /// With the pause below, this frees 400 MB a second.
    private static let pieceBytes: Int64 = 4 << 20
    private static let restMicroseconds: UInt32 = 10_000
    /// With less free space than this, files are freed immediately.
    private static let scarceBytes: UInt64 = 1 << 30
    /// How many times to check whether a file's other readers have closed it. After that, the last close frees it.
    private static let attempts = 20
    private static let attemptMicroseconds: UInt32 = 50_000

    private let lane = ThreadLane(name: "free-space")

    /// Opens a file whose space should be freed gradually. Nil if it should be freed immediately.
    static func largeFile(_ path: String, below root: Int32) -> PosixDescriptor? {
        var figures = stat()
        guard fstatat(root, path, &figures, AT_SYMLINK_NOFOLLOW) == 0, figures.st_mode & S_IFMT == S_IFREG, figures.st_size > smallBytes
        else { return nil }
        do throws(DiskError) {
            let file = try PosixDescriptor.open(path, below: root, O_WRONLY | O_NOFOLLOW)
            return hasPlenty(file) ? file : nil
        } catch {
            // The removal that follows reports the error.
            return nil
        }
    }

    /// Takes ownership of a file that was just unlinked, and frees its space.
    func free(_ file: PosixDescriptor) {
        var figures = stat()
        // Do not truncate a file that still has a hard link, for example from a backup.
        guard fstat(file.number, &figures) == 0, figures.st_nlink == 0 else { return }
        free(file, bytes: Int64(figures.st_size), attempts: Self.attempts)
    }

    private func free(_ file: PosixDescriptor, bytes: Int64, attempts: Int) {
        lane.run { [weak self] in
            switch Self.users(of: file) {
            case .nobodyElse: Self.shrink(file, from: bytes)
            case .others where attempts > 1:
                usleep(Self.attemptMicroseconds)
                self?.free(file, bytes: bytes, attempts: attempts - 1)
            case .others, .unknown: break
            }
        }
    }

    private enum Users {
        case nobodyElse
        case others
        case unknown
    }

    /// Linux grants a write lease only if no other descriptor has the file open (fcntl(2), F_SETLEASE).
    private static func users(of file: PosixDescriptor) -> Users {
        if fcntl(file.number, martlet_set_lease, Int32(F_WRLCK)) == 0 { return .nobodyElse }
        return errno == EAGAIN ? .others : .unknown
    }

    private static func shrink(_ file: PosixDescriptor, from bytes: Int64) {
        var left = bytes - pieceBytes
        // Whatever fails here, closing the file frees the rest.
        while left > 0, hasPlenty(file), ftruncate(file.number, off_t(left)) == 0 {
            usleep(restMicroseconds)
            left -= pieceBytes
        }
    }

    private static func hasPlenty(_ file: PosixDescriptor) -> Bool {
        var figures = statvfs()
        return fstatvfs(file.number, &figures) == 0 && UInt64(figures.f_bavail) * UInt64(figures.f_frsize) > scarceBytes
    }
}
