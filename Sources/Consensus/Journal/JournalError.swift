public import Environment

/// Why the journal failed to open, or rejected a batch.
public enum JournalError: Error, Sendable, Equatable, CustomStringConvertible {
    /// A disk operation failed. The text names the operation, the path and the cause.
    case disk(String)
    /// Like `disk`, because the process has no free file descriptor.
    case tooManyFiles(String)
    /// Bytes are corrupt although later flushes prove that they were durable. Opening would lose acknowledged entries.
    case damaged(file: String, offset: Int64, reason: String)
    /// A required segment file is missing.
    case missing(file: String)
    /// The bytes are intact but cannot be interpreted. A newer version or another program wrote them.
    case notUnderstood(file: String, offset: Int64, reason: String)
    /// The records are valid, but do not form a consistent log.
    case inconsistent(group: RaftGroupID, reason: String)
    /// The disk's free space is below the reserve (``Environment/JournalLimits/freeBytesReserve``). The batch was not queued.
    case noSpace(free: Int64)
    /// An entry is larger than the format allows. The batch was not queued.
    case entryTooLarge(bytes: Int)
    /// An earlier write or sync failed, and the journal accepts no more batches.
    case stopped(reason: String)

    init(_ error: DiskError) { self = error.kind == .tooManyFiles ? .tooManyFiles(error.description) : .disk(error.description) }

    public var description: String {
        switch self {
        case .disk(let text), .tooManyFiles(let text): text
        case .damaged(let file, let offset, let reason): "\(file): damaged at offset \(offset) (\(reason)), in data that was synced"
        case .missing(let file): "\(file): missing"
        case .notUnderstood(let file, let offset, let reason):
            "\(file): at offset \(offset): \(reason). Was this written by a newer version?"
        case .inconsistent(let group, let reason): "journal of Raft group \(group): \(reason)"
        case .noSpace(let free): "the disk has only \(free) bytes free, which is below the reserve"
        case .entryTooLarge(let bytes): "an entry of \(bytes) bytes is larger than the journal can hold"
        case .stopped(let reason): "the journal has stopped: \(reason)"
        }
    }
}
