import DequeModule
import Environment
import Raft

/// What exists only while this node leads the partition: the image as it will be once everything proposed is committed, and who waits for it.
/// Dropped when it is deposed.
struct PartitionLeadership {
    /// A batch proposed and not yet committed.
    struct InFlight {
        var index: LogIndex
        var baseOffset: Int64
        /// Several when a retry arrived before the original was committed.
        var done: [(Result<AppendOutcome, StorageError>) -> Void]
    }

    /// A command proposed and not yet committed.
    struct Command {
        var index: LogIndex
        var done: (Result<Int64, StorageError>) -> Void
    }

    let term: Term
    /// When this node took over from another; nil: it is the partition's first leader.
    let tookOver: Instant?
    /// When it last refused a batch that will come again: it was handing over, or had no room.
    var refusedAt: Instant?
    /// The offset of the next record to be proposed.
    var nextOffset: Int64
    /// Where the log start will be.
    var logStart: Int64
    /// Producers with batches in flight, as they will be; the others stand in the committed image.
    var producers: [Int64: ProducerState] = [:]
    var inFlight = Deque<InFlight>()
    var commands = Deque<Command>()
    var ages: LogAges
    /// Where the log ended when retention last looked. What has come since stays until the next look, so that history that is loaded with its old times can be read.
    var seenByRetention: Int64
    /// How far the other members have compacted their logs for good, as they say.
    var cleaned: [VoterID: Int64] = [:]
    /// What was proposed of that.
    var cleanedProposed: Int64 = 0
    var rolls = SharedRolls()

    var epoch: Int32 { term.leaderEpoch }

    var standing: LeaderStanding { LeaderStanding(epoch: epoch, tookOver: tookOver, refusedAt: refusedAt, nextOffset: nextOffset) }

    init(term: Term, tookOver: Instant?, nextOffset: Int64, logStart: Int64, at now: Instant) {
        self.term = term
        self.tookOver = tookOver
        self.nextOffset = nextOffset
        self.logStart = logStart
        ages = LogAges(end: nextOffset, at: now)
        seenByRetention = nextOffset
    }
}

/// What decisions depend on while a node leads a partition. Whoever held the whole leadership would have it copied with its next change.
struct LeaderStanding {
    var epoch: Int32
    /// See ``PartitionLeadership/tookOver``.
    var tookOver: Instant?
    /// See ``PartitionLeadership/refusedAt``.
    var refusedAt: Instant?
    /// The offset of the next record to be proposed.
    var nextOffset: Int64

    /// How long producers have to bring again what was refused.
    private static let refusedMax: Duration = .seconds(30)

    /// Whether a gap in a producer's sequence may be closed yet. Of the batches that it had on their way one was refused, by this leader or before
    /// it led, and the next has come. Told that its sequence is broken, librdkafka begins a new one and sends all again that was not acknowledged, under which may be what the log
    /// has already.
    func awaitsEarlier(than got: Int32, expected: Int32, at now: Instant) -> Bool {
        guard let since = refusedAt ?? tookOver, ProducerState.isAhead(got, of: expected) else { return false }
        return now - since < Self.refusedMax
    }

    /// Whether the first batches of a producer that the partition does not know may still come: they begin at 0, and the leader before may have had them.
    func awaitsBeginning(before sequence: Int32, at now: Instant) -> Bool {
        guard let tookOver, sequence != 0 else { return false }
        return now - tookOver < Self.refusedMax
    }
}
