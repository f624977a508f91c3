package import Environment
import Synchronization

/// An in-memory disk that gives exactly the guarantees of ``Environment/Disk`` and no more. A seed decides everything else.
///
/// After a ``crash()``, any part of a file's unsynced writes may survive, torn at any point, as may any prefix of a directory's unsynced
/// changes. A failed sync persists part of the data. The rest stays visible, but later syncs never write it. A full disk stores what fits
/// and fails the write.
///
/// Thread-safe. The same calls in the same order give the same disk in every process.
package final class SimulatedDisk: Disk {
    let image: Mutex<DiskImage>
    private let shortages = ShortageRecorder()
    private let openObserver = Mutex<(@Sendable (_ path: String) -> Void)?>(nil)

    package convenience init(seed: UInt64, faults: DiskFaults = .none) {
        self.init(DiskImage(faults: faults, random: SeededRandom(seed: seed)))
    }

    private init(_ image: DiskImage) { self.image = Mutex(image) }

    /// Calls `observer` before each file is opened, so that a test can look at a node while the call hangs.
    package func beforeOpening(_ observer: (@Sendable (_ path: String) -> Void)?) { openObserver.withLock { $0 = observer } }

    // MARK: Disk

    package func createDirectory(_ path: String) throws(DiskError) {
        try requireResources("mkdir", path, opens: false, creates: true)
        if hasRestrictions, try !exists(path) { try requirePermission("mkdir", path, .changeName) }
        try image.withLock { image throws(DiskError) in try image.createDirectory(path) }
    }

    package func list(_ directory: String) throws(DiskError) -> [String] {
        try requireResources("list", directory, opens: true, creates: false)
        try requirePermission("list", directory, .read)
        return try image.withLock { image throws(DiskError) in try image.list(directory) }
    }

    package func exists(_ path: String) throws(DiskError) -> Bool {
        try image.withLock { image throws(DiskError) in try image.exists(path) }
    }

    package func identity(ofFile path: String) throws(DiskError) -> FileIdentity? {
        try image.withLock { image throws(DiskError) -> FileIdentity? in
            guard let inodes = image.inodes else { return nil }
            try image.requireAlive("stat", path)
            guard let node = image.node(at: path) else { throw DiskError(.notFound, operation: "stat", path: path) }
            return inodes.identity(of: node)
        }
    }

    package func open(_ path: String, _ mode: OpenMode) throws(DiskError) -> any DiskFile {
        openObserver.withLock { $0 }?(path)
        try requireResources("open", path, opens: true, creates: mode == .create)
        let writable = if case .read = mode { false } else { true }
        if hasRestrictions {
            let isNew = try !exists(path) && mode == .create
            try requirePermission("open", path, isNew ? .changeName : writable ? .write : .read)
        }
        let node = try image.withLock { image throws(DiskError) in try image.open(path, mode) }
        return SimulatedFile(disk: self, node: node, path: path, writable: writable)
    }

    package func remove(_ path: String) throws(DiskError) {
        if hasRestrictions, try exists(path) { try requirePermission("remove", path, .changeName) }
        try image.withLock { image throws(DiskError) in try image.remove(path) }
    }

    package func rename(_ from: String, to: String) throws(DiskError) {
        for path in [from, to] { try requirePermission("rename", path, .changeName) }
        try image.withLock { image throws(DiskError) in try image.rename(from, to: to) }
    }

    package func link(_ path: String, as name: String) throws(DiskError) {
        try requirePermission("link", path, .write)
        try requirePermission("link", name, .changeName)
        try image.withLock { image throws(DiskError) in try image.link(path, as: name) }
    }

    package func syncDirectory(_ path: String) throws(DiskError) {
        try image.withLock { image throws(DiskError) in try image.syncDirectory(path) }
    }

    package func freeBytes() throws(DiskError) -> Int64 {
        try image.withLock { image throws(DiskError) in
            try image.requireAlive("statvfs", "")
            return max(0, image.faults.capacity - image.usedBytes)
        }
    }

    package func totalBytes() throws(DiskError) -> Int64 {
        try image.withLock { image throws(DiskError) in
            try image.requireAlive("statvfs", "")
            return image.faults.capacity
        }
    }

    package func keepsSpace(ofFilesIn directory: String) throws(DiskError) -> Bool { !faults.copiesOnWrite }

    package var backgroundRate: Int64? { faults.backgroundRate }

    package func takeShortage() -> DiskError? { shortages.take() }

    private func requireResources(_ operation: String, _ path: String, opens: Bool, creates: Bool) throws(DiskError) {
        let faults = faults
        guard faults.lacksDescriptors || faults.lacksInodes else { return }
        try shortages.watching { () throws(DiskError) in
            let exists = try exists(path)
            if faults.lacksDescriptors, opens, exists || creates { throw DiskError(.tooManyFiles, operation: operation, path: path) }
            if faults.lacksInodes, creates, !exists { throw DiskError(.noSpace, operation: operation, path: path) }
        }
    }

    private enum Access { case read, write, changeName }

    private static let permissionDenied: Int32 = 13
    private static let readOnlyFileSystem: Int32 = 30

    private var hasRestrictions: Bool {
        image.withLock { $0.faults.isReadOnly || !$0.faults.unwritable.isEmpty || !$0.faults.inaccessible.isEmpty }
    }

    private func requirePermission(_ operation: String, _ path: String, _ access: Access) throws(DiskError) {
        guard hasRestrictions else { return }
        let faults = faults
        if access != .read, faults.isReadOnly { throw DiskError(.io(Self.readOnlyFileSystem), operation: operation, path: path) }
        let directory = path.lastIndex(of: "/").map { String(path[..<$0]) } ?? ""
        let isDenied =
            faults.inaccessible.contains { path == $0 || path.hasPrefix($0 + "/") }
            || access != .read && faults.unwritable.contains(path) || access == .changeName && faults.unwritable.contains(directory)
        if isDenied { throw DiskError(.io(Self.permissionDenied), operation: operation, path: path) }
    }

    /// How many files are open.
    package var openFileCount: Int { image.withLock { $0.files.values.count { $0.handles > 0 } } }

    func close(_ node: Int) { image.withLock { $0.close(node) } }

    // MARK: Faults

    /// Simulates a power loss. Every later call on this disk and its files fails.
    /// - Returns: the disk as the node's next incarnation finds it.
    package func crash() -> SimulatedDisk { SimulatedDisk(image.withLock { $0.afterPowerLoss() }) }

    /// Simulates SIGKILL while the machine stays up. All writes stay visible, but a later power loss can still lose the unsynced ones.
    /// Every later call on this disk and its files fails.
    /// - Returns: the disk as the node's next incarnation finds it.
    package func kill() -> SimulatedDisk { SimulatedDisk(image.withLock { $0.afterKill() }) }

    /// A snapshot of the volume: what a power loss would leave now. This disk goes on working.
    package func snapshot() -> SimulatedDisk { SimulatedDisk(image.withLock { $0 }).crash() }

    /// A second disk in the state that ``kill()`` would leave now. This disk goes on working.
    package func clone() -> SimulatedDisk { SimulatedDisk(image.withLock { $0 }).kill() }

    /// What the file system reports about its files. Without a model it reports nothing, and a node cannot notice a copy.
    package var inodes: InodeModel? {
        get { image.withLock { $0.inodes } }
        set { image.withLock { $0.inodes = newValue } }
    }

    /// A copy of all files on another disk, as `tar` or `cp -a` creates it. This disk goes on working.
    package func copyFiles() -> SimulatedDisk {
        let copy = clone()
        copy.inodes?.copies += 1
        return copy
    }

    /// Schedules a power loss in the middle of a change. The next `count` changes (writes, syncs, name changes) succeed, the one after
    /// fails halfway, and then every call fails. Call ``crash()`` to get the surviving disk. It replaces a scheduled kill.
    package func stop(afterChanges count: Int) {
        image.withLock {
            $0.changesLeft = count
            $0.faults.changesUntilKill = nil
        }
    }

    /// The path that the process was changing when ``DiskFaults/changesUntilKill`` ran out; nil if that has not happened.
    package var killedAt: String? { image.withLock { $0.killedAt } }

    /// Lets `count` syncs (of files or directories) succeed and the next one fail.
    package func failSync(after count: Int) { image.withLock { $0.syncsLeft = count } }

    /// The faults from now on. Lowering ``DiskFaults/capacity`` fills the disk.
    package var faults: DiskFaults {
        get { image.withLock { $0.faults } }
        set { image.withLock { $0.faults = newValue } }
    }

    /// Simulates another program filling the disk until only `free` bytes are left.
    package func fill(leaving free: Int64) { image.withLock { $0.faults.capacity = $0.usedBytes + free } }

    /// Whether a write under this top-level directory has failed for lack of space in this incarnation.
    package func hasRefused(below directory: String) -> Bool { image.withLock { $0.refused.contains(directory) } }

    /// Flips bits of a byte on the medium, synced or not, as a failing disk would. Has no effect past the end of the file.
    package func damage(_ path: String, at offset: Int64, xor mask: UInt8) {
        image.withLock { image in
            guard let node = image.node(at: path), let position = Int(exactly: offset) else { return }
            image.files[node]?.damage(at: position, xor: mask)
            image.flips.append((node, position, mask))
        }
    }

    /// Makes the reads of some bytes fail with an input/output error, until they are overwritten.
    /// - Parameter failures: for a flaky sector, which of the next eight reads fail, lowest bit first.
    package func failReads(of bytes: Range<Int64>, in path: String, failures: UInt8? = nil) {
        image.withLock { image in
            if let node = image.node(at: path) { image.badSectors.add(bytes, of: node, failures: failures) }
        }
    }

    /// Makes the flaky sectors of ``failReads(of:in:failures:)`` readable again. The other bad sectors stay.
    package func recoverFlakySectors() { image.withLock { $0.badSectors.recoverFlaky() } }

    /// How many reads have failed at a bad sector.
    package var failedReads: Int { image.withLock { $0.badSectors.failedReads } }

    /// Whether the power has failed (see ``stop(afterChanges:)``) or the next incarnation was created.
    package var isDead: Bool { image.withLock { $0.dead } }

    package var statistics: DiskStatistics { image.withLock { $0.statistics } }

    /// The total size of all linked files.
    package var usedBytes: Int64 { image.withLock { $0.usedBytes } }
}
