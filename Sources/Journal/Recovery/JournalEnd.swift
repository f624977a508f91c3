import Environment

/// How the journal ends, as found at startup before any file is changed.
public struct JournalEnd: Sendable {
    public enum Condition: Sendable {
        case intact
        /// The last flush is incomplete, and nothing proves that it was synced. Usually a crash has interrupted it.
        case torn
        /// Synced flushes are damaged or missing. The journal continues from the intact flushes before them.
        case lost(JournalError)
    }

    public var condition: Condition
    /// The number of the last flush that is kept.
    public var lastFlush: UInt64
}

extension JournalRecovery {
    /// Removes everything from the damage on. Newer files go first, so that an interruption leaves no gap.
    func cutAtDamage() throws(DiskError) {
        for number in unused.reversed() { try disk.remove(path(number)) }
        // Segment numbers are used again, so a spare's old bytes could pass their checksums.
        for number in spares { try disk.remove(directory + "/" + SegmentName.spare(number)) }
        guard let tail else { return }
        try disk.syncDirectory(directory)
        let file = try disk.open(path(tail.segment), .readWrite)
        try file.truncate(to: tail.end)
        try file.sync()
    }
}
