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
}

extension JournalRecovery {
    /// Moves everything from the damage on aside. Newer files go first, so that an interruption leaves no gap.
    func cutAtDamage() throws(DiskError) {
        let kept = DamagedJournal(of: directory, on: disk)
        if let tail { try kept.copy(path(tail.segment), segment: tail.segment) }
        for number in unused.reversed() { try disk.rename(path(number), to: kept.path(number)) }
        // Segment numbers are used again, so a spare's old bytes could pass their checksums.
        for number in spares { try disk.remove(directory + "/" + SegmentName.spare(number)) }
        guard let tail else { return }
        try disk.syncDirectory(directory)
        let file = try disk.open(path(tail.segment), .readWrite)
        try file.truncate(to: tail.end)
        try file.sync()
    }
}

/// The files of a journal from its damage on. They may hold the only copy of a record, so they stay until the node has recovered.
public struct DamagedJournal {
    private let disk: any Disk
    private let directory: String

    public init(of journal: String = "journal", on disk: any Disk) {
        self.disk = disk
        directory = journal + ".damaged"
    }

    fileprivate func path(_ segment: UInt64) -> String { directory + "/" + SegmentName.segment(segment) }

    /// A copy from an earlier, interrupted start is kept, because the file may have been truncated since.
    fileprivate func copy(_ file: String, segment: UInt64) throws(DiskError) {
        try disk.createDirectory(directory)
        if try !disk.exists(path(segment)), let bytes = try disk.contents(file, max: .max) { try disk.replace(path(segment), with: bytes) }
        try disk.syncPath(directory)
    }

    public func remove() throws(DiskError) {
        guard try disk.exists(directory) else { return }
        for name in try disk.list(directory) { try disk.remove(directory + "/" + name) }
        try disk.remove(directory)
    }
}
