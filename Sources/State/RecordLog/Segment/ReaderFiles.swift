package import Environment
import Synchronization

/// Bounds the descriptors that the reads of one core hold: one fetch can name more partitions than the process may open files. Confined to
/// that core.
package final class ReaderFiles {
    package let leases: FileLeases
    private var searches: SharedLimit.Share
    /// Whether a new search has to wait. Other cores do not change it between a caller's check and ``beginSearch(_:)``.
    package private(set) var isBusy = false
    /// A queue of two stacks: the next search is the last of `next`.
    private var arrived: [() -> Void] = []
    private var next: [() -> Void] = []
    private var isStartingWaiting = false

    init(_ limits: SegmentFileLimits) {
        leases = limits.leases
        searches = SharedLimit.Share(of: limits.searches)
    }

    /// Calls `start` now, or when enough earlier searches have ended. ``endSearch()`` must follow.
    package func beginSearch(_ start: @escaping () -> Void) {
        guard !isBusy else { return arrived.append(start) }
        countSearches(1)
        start()
    }

    package func endSearch() {
        countSearches(-1)
        // An abandoned search ends as it starts. The outer loop continues, so that a long queue does not exhaust the stack.
        guard !isStartingWaiting else { return }
        isStartingWaiting = true
        while !isBusy, let start = takeWaiting() { beginSearch(start) }
        isStartingWaiting = false
    }

    private func takeWaiting() -> (() -> Void)? {
        if next.isEmpty {
            next = arrived.reversed()
            arrived = []
        }
        return next.popLast()
    }

    private func countSearches(_ change: Int) {
        searches.used += change
        isBusy = searches.used >= max(1, searches.allowance)
    }
}

/// Counts the file regions that responses keep open. Any thread.
package final class FileLeases: Sendable {
    /// The right to keep one file open. It ends when it is released.
    package final class Lease: Sendable {
        private let leases: FileLeases

        fileprivate init(_ leases: FileLeases) { self.leases = leases }

        deinit { leases.count.subtract(1, ordering: .relaxed) }
    }

    private let count = Atomic(0)
    private let countMax: Int

    init(countMax: Int) { self.countMax = countMax }

    /// - Returns: nil at the limit.
    package func take() -> Lease? {
        if count.add(1, ordering: .relaxed).newValue <= countMax { return Lease(self) }
        count.subtract(1, ordering: .relaxed)
        return nil
    }
}

/// A file that holds no descriptor. Each call opens it by name for reading, and fails if it has been deleted.
package final class ClosedFile: DiskFile {
    package let path: String
    private let disk: any Disk

    package init(_ path: String, on disk: any Disk) {
        self.path = path
        self.disk = disk
    }

    package var descriptor: Int32? { nil }
    package func isInMemory(from offset: Int64, count: Int) -> Bool { false }
    package func size() throws(DiskError) -> Int64 { try disk.open(path, .read).size() }

    package func read(at offset: Int64, into target: UnsafeMutableRawBufferPointer) throws(DiskError) -> Int {
        try disk.open(path, .read).read(at: offset, into: target)
    }

    package func write(at offset: Int64, _ pieces: [UnsafeRawBufferPointer]) { violated("a closed file must not be written") }
    package func truncate(to size: Int64) { violated("a closed file must not be truncated") }
    package func sync() { violated("a closed file must not be synced") }
    package func writeOut(from offset: Int64, count: Int) { violated("a closed file must not be synced") }
}
