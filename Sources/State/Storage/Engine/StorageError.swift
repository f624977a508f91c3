package import Environment
package import KafkaProtocol

/// Why a storage operation failed, or has an unknown outcome. `Gateway` maps these to Kafka's error codes in one place.
package enum StorageError: Error, Equatable, Sendable {
    /// What a partition is waiting for.
    package enum Wait: Sendable {
        case restore
        case download
        case mirrorStart
        case promotion
        case reversal

        package var message: String {
            switch self {
            case .restore: "the partition is being restored from tiered storage"
            case .download: "the records are still being downloaded"
            case .mirrorStart: "the partition is a mirror, and its link has not started yet"
            case .promotion: "the partition is a mirror, and has not been promoted yet"
            case .reversal: "the partition is being handed over to another cluster"
            }
        }
    }

    /// This node does not lead the partition, or has no replica of it. `leader` is set if known. Only the metadata says whether the
    /// partition exists.
    case notLeader(leader: NodeID?)
    /// The node lost its leadership after it had accepted the operation. The operation may still take effect. Retriable.
    case outcomeUnknown
    case offsetOutOfRange(logStart: Int64, logEnd: Int64)
    case outOfOrderSequence(expected: Int32, got: Int32)
    /// An idempotent producer's batch arrived ahead of earlier ones that were rejected during a leader change or an overload. Retriable.
    case earlierBatchAwaited
    /// A transactional batch has sequence numbers that a finished transaction used. The producer must abort, and get a new epoch.
    case sequenceReused
    case staleProducerEpoch(current: Int16, got: Int16)
    /// The batch is its transaction's first in this partition. The caller must verify the transaction with the coordinator.
    case transactionUnknown
    /// The marker of the producer's previous transaction has not arrived yet. The batch can be appended right after it.
    case outcomeAwaited
    /// The batch's transaction has ended, or the batch is not transactional while its producer has an open transaction.
    case invalidTransactionState
    /// Too many proposed bytes are uncommitted, too many batches are queued, or too many files are open. Retriable.
    case overloaded
    /// The partition cannot serve the operation in its present state. Retriable.
    case notReady(Wait)
    /// A majority of the partition's replicas is offline, so writes are impossible. Retriable, but it may last long.
    case noMajority
    /// Fewer replicas are in sync than `min.insync.replicas`, so nothing was appended. Retriable.
    case tooFewInSync
    /// The batch is committed, but replicas have fallen out of sync before `min.insync.replicas` of them had it. Retriable.
    case tooFewCopies
    /// A majority is offline, and more may be committed than this replica knows, so it cannot report the log end. Retriable.
    case endUnknown
    /// This follower has not received the requested offset. Only the leader knows whether it exists. Retriable.
    case notHereYet
    /// The disk that holds this partition is full or has failed.
    case diskFull
    /// The requested records are only in the archive, which is unavailable now. Retriable.
    case archiveUnavailable(String)
    /// The client's epoch is older than the leader's.
    case fencedLeaderEpoch
    /// The client's epoch is newer than the leader's.
    case unknownLeaderEpoch
    /// The bytes read from the log differ from those written. The text names the file and the position.
    case corrupt(String)
    /// The requested records are damaged here, and neither a replica nor the archive has them intact. Not retriable.
    case recordsLost(Range<Int64>)
    /// A mirror cannot forward the batch, or its source has rejected it.
    indirect case notForwarded(ErrorCode, reason: String)

    /// The error's message, or the name of the case if it has none.
    package var cause: String {
        switch self {
        case .corrupt(let why), .archiveUnavailable(let why): why
        case .notReady(let wait): wait.message
        default: "\(self)"
        }
    }
}
