import CLinuxFiles
import Environment
import Glibc
import Synchronization

/// Writes ext4's changed metadata in small portions. Thread-safe.
///
/// A growing file changes a block of its own, which lists its extents. ext4 commits these blocks every 5 s and writes them in place every
/// 30 s. With 1,000 files, the journal's syncs wait behind both bursts. XFS spreads that work by itself.
///
/// Only `syncfs` writes the blocks sooner. It writes the dirty pages of every other program too, so the node must have the file system
/// to itself. That is checked each time.
final class MetadataWriteback: Sendable {
    /// A portion takes about three operations for each write.
    private static let writesPerPortion = 32
    /// A fast disk needs no more portions, and a saturated one cannot afford them.
    private static let pause: Duration = .milliseconds(100)
    private static let pauseWhileShared: Duration = .seconds(5)
    private static let ext4RootInode: ino_t = 2

    private let root: PosixDescriptor
    private let writes = Atomic<Int>(0)
    private let pausedUntil = Mutex(Instant.origin)

    /// - Parameter root: a data directory on ext4.
    init(below root: PosixDescriptor) { self.root = root }

    func noteWrite() {
        guard writes.wrappingAdd(1, ordering: .relaxed).newValue.isMultiple(of: Self.writesPerPortion) else { return }
        DiskPacer.lane.run { [weak self] in self?.writePortion() }
    }

    private func writePortion() {
        let clock = MachineClock()
        guard pausedUntil.withLock({ clock.now >= $0 }) else { return }
        let pause = syncUnlessShared() ? Self.pause : Self.pauseWhileShared
        pausedUntil.withLock { $0 = clock.now + pause }
    }

    /// Nothing relies on this sync. It consumes no error of a file, so the file's own sync still reports it.
    private func syncUnlessShared() -> Bool {
        do throws(DiskError) {
            guard try hasFileSystemToItself() else { return false }
            // The kernel reports an error once for each descriptor, and `PosixDisk` needs those of the root.
            let directory = try PosixDescriptor.open(".", below: root.number, O_RDONLY | O_DIRECTORY)
            withExtendedLifetime(directory) { _ = syncfs(directory.number) }
            return true
        } catch {
            // Descriptors have run out, or a directory above belongs to somebody else. The kernel still writes the blocks.
            return false
        }
    }

    /// Whether each directory above the data directory, up to the root of the file system, has nothing else in it.
    private func hasFileSystemToItself() throws(DiskError) -> Bool {
        var data = stat()
        guard fstat(root.number, &data) == 0 else { throw .last("look up", ".") }
        var status = data
        var path = "."
        while status.st_ino != Self.ext4RootInode {
            path += "/.."
            guard fstatat(root.number, path, &status, 0) == 0 else { throw .last("look up", path) }
            // A container that has only a part of the file system leaves it before the root.
            guard status.st_dev == data.st_dev else { return false }
            guard try PosixDirectory.names(in: path, below: root.number).count(where: { $0 != "lost+found" }) == 1 else { return false }
        }
        return true
    }
}
