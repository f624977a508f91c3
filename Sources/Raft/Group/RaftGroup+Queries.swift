public import Environment

extension RaftGroup {
    public var hardState: HardState { HardState(term: term, vote: vote) }
    /// Who leads, as seen from here.
    public var leadership: Leadership { Leadership(term: term, role: role, leader: leader) }
    /// The last entry of the log, durable or not.
    public var last: LogPosition { log.last }
    /// The log in memory begins after this mark: a replica that needs more gets a snapshot.
    public var logStart: SnapshotMark {
        SnapshotMark(index: log.start.index, term: log.start.term, configuration: membership.configuration(at: log.start.index))
    }
    /// In force: the newest in the log, committed or not.
    public var configuration: Configuration { membership.current }
    /// Of the entry that holds ``configuration``, or of the log's start if it is older.
    public var configurationIndex: LogIndex { membership.currentIndex ?? log.start.index }
    /// Leads, and has committed an entry of its term: it knows all that was ever committed, and may serve.
    public var isEstablished: Bool { role == .leader && commit >= leading.termStart }
    /// Whether ``tick()`` has anything to do. False for a quiescent group, and for a leader that is alone.
    public var needsTicks: Bool { !isQuiescent && !(role == .leader && leading.progress.isEmpty) && violation == nil }

    /// What a host looks at with every step. Changes nothing; mutating, so that asking a group that lies in an object does not copy it.
    public mutating func look() -> Look {
        Look(hasReady: hasReady, isEstablished: isEstablished, needsTicks: needsTicks, term: term, role: role, leader: leader)
    }

    /// What ``look()`` sees.
    public struct Look: Sendable {
        public var hasReady: Bool
        public var isEstablished: Bool
        public var needsTicks: Bool
        public var term: Term
        public var role: Role
        public var leader: VoterID?
    }

    /// The other members as the leader sees them; empty elsewhere.
    public var replicas: [ReplicaStatus] { leading.progress.map(status) }
    /// Another member as the leader sees it; nil elsewhere, and for who is no member.
    public func replica(_ id: VoterID) -> ReplicaStatus? { leading.progressIndex(id).map { status(leading.progress[$0]) } }

    /// Whether this leader is handing its leadership to another member.
    public var isTransferring: Bool { leading.transferTarget != nil }
    /// Whether the journal has not yet confirmed everything that it was given.
    public var hasPendingWrites: Bool { !writes.isEmpty }
    /// Whether the journal has all applied entries.
    public var isAppliedDurable: Bool { applied <= stable || mutant == .answerBeforeSync }

    /// Bytes of the entries in memory.
    public var logBytes: Int { log.byteCount }
    /// Whether there are entries in memory that are not applied.
    public var hasUnapplied: Bool { log.last.index > applied }
    /// Whether applied entries are in memory.
    public var keepsApplied: Bool { log.start.index < applied }

    /// What every other member has, as far as the leader knows, and what every one of those has that are `here`; nil elsewhere, and for a leader that
    /// is alone.
    public func matched(_ isHere: (NodeID) -> Bool) -> (byAll: LogIndex, byThoseHere: LogIndex)? {
        guard role == .leader, !leading.progress.isEmpty else { return nil }
        var matched = (byAll: log.last.index, byThoseHere: log.last.index)
        for progress in leading.progress {
            matched.byAll = min(matched.byAll, progress.match)
            if isHere(progress.id.node) { matched.byThoseHere = min(matched.byThoseHere, progress.match) }
        }
        return matched
    }

    /// The last entry to be dropped so that the applied ones that stay are at most so many and so large.
    public func cut(keepingApplied count: Int, bytesMax: Int) -> LogIndex {
        let floor = LogIndex(applied.rawValue - min(applied.rawValue, UInt64(count)))
        return log.cut(keeping: bytesMax, through: applied, notBefore: floor)
    }

    /// An entry in memory.
    public func entry(at index: LogIndex) -> LogEntry? { log.entry(at: index) }

    /// Where a snapshot of a state that has applied exactly the entries through `index` stands; nil if the log in memory does not know that.
    public func mark(at index: LogIndex) -> SnapshotMark? {
        log.term(at: index).map { SnapshotMark(index: index, term: $0, configuration: membership.configuration(at: index)) }
    }

    private func status(_ progress: Progress) -> ReplicaStatus {
        ReplicaStatus(
            id: progress.id, isVoter: membership.current.isVoter(progress.id), state: progress.state, match: progress.match,
            isActive: progress.isActive)
    }
}
