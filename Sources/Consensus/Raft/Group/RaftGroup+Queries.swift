public import Environment

extension RaftGroup {
    public var hardState: HardState { HardState(term: term, vote: vote) }
    /// This member's view of the leadership.
    public var leadership: Leadership { Leadership(term: term, role: role, leader: leader) }
    /// The last entry of the log, durable or not.
    public var last: LogPosition { log.last }
    /// The in-memory log starts after this mark. A replica that needs earlier entries gets a snapshot.
    public var logStart: SnapshotMark {
        SnapshotMark(index: log.start.index, term: log.start.term, configuration: membership.configuration(at: log.start.index))
    }
    /// The current configuration: the newest in the log, committed or not.
    public var configuration: Configuration { membership.current }
    /// The index of the entry that holds ``configuration``, or the log's start if that entry was compacted.
    public var configurationIndex: LogIndex { membership.currentIndex ?? log.start.index }
    /// Whether this member leads and has committed an entry of its term. It then knows every committed entry, and may serve requests.
    public var isEstablished: Bool { role == .leader && commit >= leaderState.termStart }
    /// The index of this leader's first entry; nil on other members.
    public var firstIndexOfTerm: LogIndex? { role == .leader ? leaderState.termStart : nil }
    /// Whether ``tick(sparesHeartbeats:slack:patience:)`` has anything to do. False for a quiescent group, and for a leader without
    /// other members.
    public var needsTicks: Bool { !isQuiescent && !(role == .leader && leaderState.progress.isEmpty) && violation == nil }

    /// The state that the host checks after every step. It is `mutating` only to avoid copying a group stored in a class.
    public mutating func look() -> Look {
        Look(hasReady: hasReady, isEstablished: isEstablished, needsTicks: needsTicks, term: term, role: role, leader: leader)
    }

    /// The result of ``look()``.
    public struct Look: Sendable {
        public var hasReady: Bool
        public var isEstablished: Bool
        public var needsTicks: Bool
        public var term: Term
        public var role: Role
        public var leader: VoterID?
    }

    /// The leader's view of the other members. Empty in other roles.
    public var replicas: [ReplicaStatus] { leaderState.progress.map(status) }
    /// The leader's view of another member. Nil in other roles, and if `id` is not a member.
    public func replica(_ id: VoterID) -> ReplicaStatus? { leaderState.progressIndex(id).map { status(leaderState.progress[$0]) } }

    /// Whether a leadership transfer is in progress.
    public var isTransferring: Bool { leaderState.transferTarget != nil }
    /// Whether any journal write is still unconfirmed.
    public var hasPendingWrites: Bool { !writes.isEmpty }
    /// Whether the journal has all applied entries.
    public var isAppliedDurable: Bool { applied <= durableIndex }

    /// Bytes of the entries in memory.
    public var logBytes: Int { log.byteCount }
    /// Whether there are entries in memory that are not applied.
    public var hasUnapplied: Bool { log.last.index > applied }
    /// Whether applied entries are in memory.
    public var keepsApplied: Bool { log.start.index < applied }

    /// The lowest match index among all other members, and among those for which `isHere` is true. Nil unless this member is a leader with
    /// other members.
    public func matched(_ isHere: (NodeID) -> Bool) -> (byAll: LogIndex, byThoseHere: LogIndex)? {
        guard role == .leader, !leaderState.progress.isEmpty else { return nil }
        var matched = (byAll: log.last.index, byThoseHere: log.last.index)
        for progress in leaderState.progress {
            matched.byAll = min(matched.byAll, progress.match)
            if isHere(progress.id.node) { matched.byThoseHere = min(matched.byThoseHere, progress.match) }
        }
        return matched
    }

    /// On how many voters this leader knows the entry to be durable.
    public func copies(of index: LogIndex) -> Int {
        let configuration = membership.current
        let own = durableIndex >= index && configuration.isVoter(id) ? 1 : 0
        return own + leaderState.progress.count { $0.match >= index && configuration.isVoter($0.id) }
    }

    /// The index through which to compact so that at most `count` applied entries remain, with at most `bytesMax` bytes.
    public func cut(keepingApplied count: Int, bytesMax: Int) -> LogIndex {
        let floor = LogIndex(applied.rawValue - min(applied.rawValue, UInt64(count)))
        return log.cut(keeping: bytesMax, through: applied, notBefore: floor)
    }

    /// Nil if the entry is not in memory.
    public func entry(at index: LogIndex) -> LogEntry? { log.entry(at: index) }

    /// The mark for a snapshot that includes exactly the entries through `index`. Nil if `index` is outside the in-memory log.
    public func mark(at index: LogIndex) -> SnapshotMark? {
        log.term(at: index).map { SnapshotMark(index: index, term: $0, configuration: membership.configuration(at: index)) }
    }

    private func status(_ progress: Progress) -> ReplicaStatus { progress.status(in: membership.current) }
}

extension Progress {
    fileprivate func status(in configuration: Configuration) -> ReplicaStatus {
        let state = state == .replicate && mayDropEntries ? .probe : state
        return ReplicaStatus(id: id, isVoter: configuration.isVoter(id), state: state, match: match, isActive: isActive)
    }
}
