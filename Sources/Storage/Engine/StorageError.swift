public import Environment

/// Why the storage engine refused or lost track of an operation. Mapped to Kafka's codes in one place (`Gateway`).
public enum StorageError: Error, Equatable, Sendable {
    /// This node does not lead the partition, or has no replica of it; `leader` if known. Whether the partition exists is told by the metadata alone.
    case notLeader(leader: NodeID?)
    /// It led when it accepted the operation and lost leadership before the outcome was known: retriable, may have happened.
    case outcomeUnknown
    case offsetOutOfRange(logStart: Int64, logEnd: Int64)
    case outOfOrderSequence(expected: Int32, got: Int32)
    /// A batch of an idempotent producer came before those that precede it, which were refused: while another node came to lead, or for want of room.
    /// Retriable.
    case earlierBatchAwaited
    /// A transactional batch has sequence numbers that a finished transaction used. The producer must abort, and get a new epoch.
    case sequenceReused
    case staleProducerEpoch(current: Int16, got: Int16)
    /// The first batch of a transaction here: its coordinator is to be asked whether there is one.
    case transactionUnknown
    /// The outcome of its producer's last transaction is still to be written here: it is on its way, and the batch may come right behind.
    case outcomeAwaited
    /// The batch's transaction has ended, or it has none and its producer is in the middle of one.
    case invalidTransactionState
    /// Too much is proposed and not yet committed, or the disk is below its reserve: retriable.
    case overloaded
    /// The majority of the partition's replicas is gone: nobody can write. Retriable, may take long.
    case noMajority
    /// The majority is gone, and more may be committed than this replica knows: it cannot say where the partition ends. Retriable.
    case endUnknown
    /// This replica follows, and what is asked for has not come yet: the leader has it, or knows that there is none. Retriable.
    case notHereYet
    /// The disk is full or failed under this partition.
    case diskFull
    /// What was asked for stands in the archive alone, and that does not give it now. Retriable.
    case archiveUnavailable(String)
    /// The client's epoch is older than the leader's.
    case fencedLeaderEpoch
    /// The client's epoch is newer than the leader's.
    case unknownLeaderEpoch
    /// The log on disk gave bytes that are not what was written: names file and place.
    case corrupt(String)
    /// The requested records are damaged here, and no replica or archived object has them intact. Not retriable.
    case recordsLost(Range<Int64>)

    /// In words, for those that have some.
    var cause: String {
        switch self {
        case .corrupt(let why), .archiveUnavailable(let why): why
        default: "\(self)"
        }
    }
}
