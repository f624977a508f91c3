import DequeModule
import Environment
package import Raft

/// A replica's current role in its partition.
enum PartitionRole {
    /// - `leaderlessSince`: when the replica lost its leader; nil if it has one, or has never had one.
    case follower(leaderlessSince: Instant?)
    case leader(PartitionLeadership)
    /// The majority of the replicas is gone, so none can lead. This one serves consumers what it knows to be committed.
    /// - `lastTerm`: the newest term that had a leader.
    case readOnly(lastTerm: Term)
    /// The replica is gone from this node. No other role follows.
    case removed

    var servesConsumers: Bool {
        switch self {
        case .leader, .readOnly: true
        case .follower, .removed: false
        }
    }
}

/// The state that exists only while this node leads a partition: its uncommitted proposals, and the callers that wait for them.
///
/// It is a class so that an append changes its collections in place, although it is the payload of a ``PartitionRole``.
final class PartitionLeadership {
    /// A batch that is proposed and not yet committed.
    struct InFlight {
        var index: LogIndex
        var baseOffset: Int64
        /// Has several elements if a retry arrived before the original was committed.
        var done: [(Result<AppendOutcome, StorageError>) -> Void]
    }

    /// A command that is proposed and not yet committed.
    struct Command {
        var index: LogIndex
        var done: (Result<Int64, StorageError>) -> Void
    }

    let epoch: Int32
    /// When this node took over from another leader; nil if it is the partition's first leader.
    private let tookOver: Instant?
    /// When a batch that the producer may retry was last rejected: for a leadership transfer, a limit or an unverified transaction.
    var refusedAt: Instant?
    /// The size of the largest batch that a full disk has rejected. Smaller batches are rejected until it fits, or they would overtake it.
    var bytesAwaitingSpace = 0
    /// The offset of the next record to be proposed.
    var nextOffset: Int64
    var inFlight = Deque<InFlight>()
    var commands = Deque<Command>()

    /// The producers that have batches in flight, as they will be when those are committed.
    var producers: [Int64: ProducerState] = [:]
    var ages: LogAges
    /// The log end at the last retention check. Later records stay until the next check, so that imported records with old timestamps can
    /// be read.
    var seenByRetention: Int64
    var rolls = SharedRolls()
    var compaction = CompactionAgreement.Reports()
    /// The log end when the leadership began.
    let inheritedEnd: Int64
    /// nil until the partition uses tiered storage. The ``Partition`` owns it.
    weak var archiver: (any PartitionArchiving)?

    /// How long a producer has to retry a rejected batch.
    private static let retryTimeMax: Duration = .seconds(30)

    init(term: Term, tookOver: Instant?, nextOffset: Int64, at now: Instant) {
        epoch = term.leaderEpoch
        self.tookOver = tookOver
        self.nextOffset = nextOffset
        ages = LogAges(end: nextOffset, at: now)
        seenByRetention = nextOffset
        inheritedEnd = nextOffset
    }

    /// Calls `done` when every batch that is now in flight is committed, or has failed.
    /// - Returns: false if no batch is in flight. `done` is not called then.
    func awaitBatchesInFlight(_ done: @escaping (Result<AppendOutcome, StorageError>) -> Void) -> Bool {
        guard let newest = inFlight.indices.last else { return false }
        inFlight[newest].done.append(done)
        return true
    }

    func failProposals(with error: StorageError) {
        for batch in inFlight { for done in batch.done { done(.failure(error)) } }
        for command in commands { command.done(.failure(error)) }
    }

    /// Whether a retry may still close a gap in a producer's sequence, because this leader or its predecessor rejected an earlier batch.
    ///
    /// After `OUT_OF_ORDER_SEQUENCE_NUMBER`, librdkafka starts a new sequence and resends all unacknowledged batches. That would duplicate
    /// those that the log already has.
    func awaitsEarlier(than got: Int32, expected: Int32, at now: Instant) -> Bool {
        guard let since = refusedAt ?? tookOver, ProducerState.isAhead(got, of: expected) else { return false }
        return now - since < Self.retryTimeMax
    }

    /// Whether the first batches of an unknown producer may still arrive. They begin at sequence 0, and may have gone to the previous
    /// leader.
    func awaitsBeginning(before sequence: Int32, at now: Instant) -> Bool {
        guard let tookOver, sequence != 0 else { return false }
        return now - tookOver < Self.retryTimeMax
    }
}

extension Term {
    /// Kafka's leader epoch: terms count from 1, epochs from 0.
    package var leaderEpoch: Int32 { Int32(clamping: rawValue == 0 ? 0 : rawValue - 1) }
}
