package import Environment

/// The replicated state of a transactional id.
package struct TransactionImage: Equatable, Sendable {
    package enum Phase: UInt8, CaseIterable, Sendable {
        /// Its producer has not begun a transaction yet.
        case empty
        case ongoing
        /// The commit or abort is decided, but not all participants have written their markers yet.
        case committing, aborting
        case committed, aborted
    }

    /// The producer that currently owns the transactional id.
    package internal(set) var producer: ProducerIdentity
    /// The identity that the same client may still use. The client has not learned ``producer`` yet, because the response was lost or its
    /// transaction timed out.
    package internal(set) var former: ProducerIdentity?
    package internal(set) var timeoutMilliseconds: Int32
    package internal(set) var phase = Phase.empty
    /// The number of commits and aborts under this id. A participant uses it to recognize a marker that it has already written.
    package internal(set) var serial: UInt64 = 0
    /// The Raft groups of the transaction's partitions, and of the group coordinator shards that hold its offsets. Empty once it has ended.
    package internal(set) var participants: Set<RaftGroupID> = []
    /// The participants of the last transaction. They can join the next one without a log record, so the producer waits neither for a Raft
    /// commit nor for the last transaction's markers. Empty if the producer keeps its epoch, since the two transactions could then not be
    /// distinguished. Also empty if the last transaction ended at feature level 10 or later.
    package internal(set) var carried: Set<RaftGroupID> = []
    /// The producer id and epoch that the markers carry; nil unless markers are being written.
    package internal(set) var endedAs: ProducerIdentity?
    /// When the current or the last transaction began.
    package internal(set) var startedAt: WallTime?
    package internal(set) var changedAt: WallTime

    init(_ producer: ProducerIdentity, timeoutMilliseconds: Int32, at time: WallTime) {
        self.producer = producer
        self.timeoutMilliseconds = timeoutMilliseconds
        changedAt = time
    }

    /// Whether a transaction is ongoing or still has markers to be written.
    package var isOpen: Bool { phase == .ongoing || endedAs != nil }

    /// The time until the ongoing transaction times out. Capped at the timeout, since the previous coordinator's clock may have been ahead.
    func timeLeft(at time: WallTime, _ corrections: ClockCorrections) -> Duration {
        let elapsed = max(0, time.milliseconds - corrections.actualTime(of: startedAt ?? changedAt).milliseconds)
        return .milliseconds(max(0, Int64(timeoutMilliseconds) - elapsed))
    }

    /// The marker that the participants have to write now; nil if there is none.
    var outcome: (commits: Bool, producer: ProducerIdentity)? {
        guard let endedAs else { return nil }
        return (phase == .committing, endedAs)
    }
}
