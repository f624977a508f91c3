/// The fetches that wait for data in one partition, and the fetch sessions that watch it. Each is notified once.
struct WaitList {
    private struct Waiter {
        var registration: UInt64
        var offset: Int64
        /// The fetch reads only below the last stable offset.
        var committedOnly: Bool
        var notify: @Sendable () -> Void
    }

    private var waiters: [Waiter] = []
    private var watchers: [(id: PartitionWatch.ID, notify: @Sendable () -> Void)] = []
    private var next: UInt64 = 1

    var isEmpty: Bool { waiters.isEmpty }

    mutating func add(offset: Int64, committedOnly: Bool, notify: @escaping @Sendable () -> Void) -> UInt64 {
        defer { next += 1 }
        waiters.append(Waiter(registration: next, offset: offset, committedOnly: committedOnly, notify: notify))
        return next
    }

    mutating func remove(_ registration: UInt64) {
        if let index = waiters.firstIndex(where: { $0.registration == registration }) {
            waiters.swapAt(index, waiters.count - 1); waiters.removeLast()
        }
    }

    /// Notifies the waiters whose offset is below `end`, or below `stable` for `read_committed`.
    mutating func wake(below end: Int64, stable: Int64) {
        guard !waiters.isEmpty else { return }
        waiters.removeAll { waiter in
            guard waiter.offset < (waiter.committedOnly ? stable : end) else { return false }
            waiter.notify()
            return true
        }
    }

    /// Notifies all waiters and watchers, for example after a leader change, the partition's removal, or a new log start offset.
    mutating func wakeAll() {
        let all = waiters
        waiters = []
        for waiter in all { waiter.notify() }
        wakeWatchers()
    }

    // MARK: - Watches

    mutating func addWatcher(_ id: PartitionWatch.ID, notify: @escaping @Sendable () -> Void) { watchers.append((id, notify)) }

    mutating func removeWatcher(_ id: PartitionWatch.ID) {
        watchers.removeAll { $0.id == id }
        if watchers.isEmpty { watchers = [] }
    }

    /// Call it for every change that may give a read another result. A needless call costs each watcher one read.
    mutating func wakeWatchers() {
        guard !watchers.isEmpty else { return }
        for watcher in exchange(&watchers, with: []) { watcher.notify() }
    }
}
