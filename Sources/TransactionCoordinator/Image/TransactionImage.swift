public import Environment

/// A transactional id, as it is replicated.
public struct TransactionImage: Equatable, Sendable {
    public enum Phase: UInt8, CaseIterable, Sendable {
        /// Its producer has not begun a transaction yet.
        case empty
        case ongoing
        /// The outcome is decided, and not all participants have written it yet.
        case committing, aborting
        case committed, aborted
    }

    /// Who may write under the id.
    public internal(set) var producer: ProducerIdentity
    /// Whom the same client may still take itself for: it has not heard yet that it is ``producer``, since the answer was lost or its transaction took too
    /// long.
    public internal(set) var former: ProducerIdentity?
    public internal(set) var timeoutMilliseconds: Int32
    public internal(set) var phase = Phase.empty
    /// How many outcomes were decided under the id. By it a participant knows one that it has written.
    public internal(set) var serial: UInt64 = 0
    /// The Raft groups of the partitions with records of the transaction, and of the coordinators with its offsets. None once it has ended.
    public internal(set) var participants: Set<RaftGroupID> = []
    /// Who took part in the last transaction, and takes part in the next one as soon as it asks to, without a record of it: its producer need not wait for a commit,
    /// nor until everybody has written the last outcome. Empty if that cannot be told from the next transaction, since its producer keeps its epoch.
    /// Also empty if the last transaction ended at feature level 10 or later.
    public internal(set) var carried: Set<RaftGroupID> = []
    /// Under whom they write the outcome, while it is written.
    public internal(set) var endedAs: ProducerIdentity?
    /// When the transaction began, or the last one had.
    public internal(set) var startedAt: WallTime?
    public internal(set) var changedAt: WallTime

    init(_ producer: ProducerIdentity, timeoutMilliseconds: Int32, at time: WallTime) {
        self.producer = producer
        self.timeoutMilliseconds = timeoutMilliseconds
        changedAt = time
    }

    /// Whether there is a transaction that has not ended everywhere.
    public var isOpen: Bool { phase == .ongoing || endedAs != nil }

    /// The time until the ongoing transaction times out. Never more than the timeout, since the previous coordinator's clock may have been ahead.
    func timeLeft(at time: WallTime) -> Duration {
        let elapsed = max(0, time.milliseconds - (startedAt ?? changedAt).milliseconds)
        return .milliseconds(max(0, Int64(timeoutMilliseconds) - elapsed))
    }

    /// What its participants are to write now; nil: nothing.
    var outcome: (commits: Bool, producer: ProducerIdentity)? {
        guard let endedAs else { return nil }
        return (phase == .committing, endedAs)
    }
}
