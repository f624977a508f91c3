import Environment
import Glibc
import Synchronization

/// Empty files that a worker thread creates ahead, because allocating an inode can wait for the disk. They have no names until they are
/// used, so a crash leaves nothing behind. Thread-safe.
///
/// This is only a shortcut. After any failure here the caller creates its file as usual, and gets the error from that.
final class SpareFiles: Sendable {
    private struct State {
        var files: [PosixDescriptor] = []
        var isRefillQueued = false
        var isSupported = true
    }

    /// Each takes a descriptor, so there is one for this many that the process may open, and at most `filesMax`.
    private static let descriptorsPerFile = 1024
    private static let filesMax = 128
    private static let lane = ThreadLane(name: "spare-files")

    private let state = Mutex(State())
    private let wanted = min(filesMax, Int(getdtablesize()) / descriptorsPerFile)

    var count: Int { state.withLock { $0.files.count } }

    /// Gives the name to a spare file, if there is one and the name is free.
    func link(to path: String, below root: PosixDescriptor) {
        let (file, refills) = state.withLock { state in
            let file = state.files.popLast()
            let refills = state.isSupported && !state.isRefillQueued && state.files.count <= wanted / 2
            if refills { state.isRefillQueued = true }
            return (file, refills)
        }
        if refills { Self.lane.run { self.refill(below: root) } }
        guard let file else { return }
        let failure = withExtendedLifetime(file) {
            linkat(AT_FDCWD, "/proc/self/fd/\(file.number)", root.number, path, AT_SYMLINK_FOLLOW) == 0 ? 0 : errno
        }
        // There is no /proc, or the file system cannot link such files.
        if ![0, EEXIST, ENOSPC].contains(failure) {
            state.withLock {
                $0.files = []
                $0.isSupported = false
            }
        }
    }

    private func refill(below root: PosixDescriptor) {
        state.withLock { $0.isRefillQueued = false }
        while count < wanted, let file = PosixDescriptor.openLinkable(below: root.number) { state.withLock { $0.files.append(file) } }
    }
}
