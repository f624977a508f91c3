public import Environment

/// How the journal ends, as found at startup before any file is changed.
public struct JournalEnd: Sendable {
    public enum Condition: Sendable {
        /// Nothing is missing, except perhaps a flush that was never sealed, and so never acknowledged.
        case intact
        /// The last flush is sealed but unreadable, and nothing proves that it was synced. Usually a power loss has interrupted it.
        case torn
        /// Synced flushes are damaged or missing. The journal continues from the intact flushes before them.
        case lost(JournalError)
    }

    public var condition: Condition
    /// The number of the last flush that is kept.
    public var lastFlush: UInt64

    /// Whether the loss is a block that the device has failed to read. Unlike wrong bytes, that may pass.
    public var isUnreadable: Bool {
        if case .lost(.damaged(_, _, let reason)) = condition { reason == SegmentScan.unreadable } else { false }
    }
}

extension JournalRecovery {
    /// Moves everything from the damage on aside. Newer files go first, so that an interruption leaves no gap.
    func cutAtDamage() throws(DiskError) {
        let kept = DamagedJournal(of: directory, on: disk)
        if let tail { try kept.keep(path(tail.segment), segment: tail.segment, willBeReplaced: unreadableInTail != nil) }
        for number in unused.reversed() { try disk.rename(path(number), to: kept.path(number)) }
        guard let tail else { return }
        try disk.syncDirectory(directory)
        guard unreadableInTail == nil else {
            // The old file stays as it is, because its blocks may become readable again.
            return try disk.replace(path(tail.segment), with: disk.readableBytes(of: path(tail.segment), below: tail.end))
        }
        let file = try disk.open(path(tail.segment), .readWrite)
        try file.truncate(to: tail.end)
        try file.sync()
    }
}

extension Disk {
    /// The start of a file, with zeros for the blocks that cannot be read.
    fileprivate func readableBytes(of path: String, below end: Int64 = .max) throws(DiskError) -> [UInt8] {
        let window = try ReadWindow(try open(path, .read))
        guard let bytes = try window.bytes(at: 0, count: Int(min(end, window.size))) else {
            throw DiskError(.io(0), operation: "read", path: path)
        }
        return withExtendedLifetime(window) { Array(bytes) }
    }
}

/// The files of a journal from its damage on. They may hold the only copy of a record, so they stay until the node has recovered.
public struct DamagedJournal {
    let disk: any Disk
    let directory: String

    public init(of journal: String = "journal", on disk: any Disk) {
        self.disk = disk
        directory = journal + ".damaged"
    }

    fileprivate func path(_ segment: UInt64) -> String { directory + "/" + SegmentName.segment(segment) }

    /// A copy from an earlier, interrupted start is kept, because the file may have been truncated since.
    /// - Parameter willBeReplaced: the journal does not write to the file again, so a second name is enough.
    fileprivate func keep(_ file: String, segment: UInt64, willBeReplaced: Bool) throws(DiskError) {
        try disk.createDirectory(directory)
        if try !disk.exists(path(segment)) {
            let isLinked = willBeReplaced ? try link(file, segment: segment) : false
            if !isLinked { try disk.replace(path(segment), with: disk.readableBytes(of: file)) }
        }
        try disk.syncPath(directory)
    }

    /// - Returns: false if the file system has no hard links.
    private func link(_ file: String, segment: UInt64) throws(DiskError) -> Bool {
        do throws(DiskError) {
            try disk.link(file, as: path(segment))
            return true
        } catch {
            guard case .io = error.kind else { throw error }
            return false
        }
    }

    /// Moves the files into another directory, where they stay.
    /// - Returns: their new place; nil if there are none.
    public func move(into parent: String) throws(DiskError) -> String? {
        guard try disk.exists(directory) else { return nil }
        let target = parent + "/" + directory.lastPathPart
        try disk.createDirectory(parent)
        try disk.rename(directory, to: target)
        try disk.syncPath(parent)
        return target
    }

    public func remove() throws(DiskError) {
        guard try disk.exists(directory) else { return }
        for name in try disk.list(directory) { try disk.remove(directory + "/" + name) }
        try disk.remove(directory)
    }
}
