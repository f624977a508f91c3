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
/// It is a class so that an append changes its collections in place, although it is the payload of a ``PartitionRole``. Each section
/// is declared in the file of its part, and only that file can set its fields.
final class PartitionLeadership {
    let epoch: Int32
    /// When this node took over from another leader; nil if it is the partition's first leader.
    private(set) var tookOver: Instant?
    var appends: PendingAppends
    var commands = PendingCommands()
    var producers: PartitionProducers.LeaderState
    var retention: PartitionRetention.LeaderState
    var compaction = CompactionAgreement.Reports()
    /// The log end when the leadership began.
    let inheritedEnd: Int64
    /// ``Partition/roleAttachment``, which the partition owns.
    private(set) weak var attachment: AnyObject?
    /// Set by the feature that copies the partition, if there is one.
    var source: (any PartitionSource)?

    /// How long a producer has to retry a rejected batch.
    private static let retryTimeMax: Duration = .seconds(30)

    init(term: Term, tookOver: Instant?, nextOffset: Int64, at now: Instant) {
        epoch = term.leaderEpoch
        self.tookOver = tookOver
        appends = PendingAppends(nextOffset: nextOffset)
        producers = PartitionProducers.LeaderState(end: nextOffset, at: now)
        retention = PartitionRetention.LeaderState(end: nextOffset)
        inheritedEnd = nextOffset
    }

    func attach(_ attachment: AnyObject?, _: Partition.WriteKey) { self.attachment = attachment }

    /// This node was also the previous leader, so no batch has gone to another node in between.
    func resume(after previous: PartitionLeadership) { tookOver = previous.tookOver }

    func failProposals(with error: StorageError) {
        for batch in appends.inFlight { for done in batch.done { done(.failure(error)) } }
        for command in commands.inFlight { command.done(.failure(error)) }
    }

    /// Whether a retry may still close a gap in a producer's sequence, because this leader or its predecessor rejected an earlier batch.
    ///
    /// After `OUT_OF_ORDER_SEQUENCE_NUMBER`, librdkafka starts a new sequence and resends all unacknowledged batches. That would duplicate
    /// those that the log already has.
    func awaitsEarlier(than got: Int32, expected: Int32, at now: Instant) -> Bool {
        guard let since = producers.refusedAt ?? tookOver, ProducerState.isAhead(got, of: expected) else { return false }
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
