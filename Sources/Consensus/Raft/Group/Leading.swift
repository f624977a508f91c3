import Environment

/// State that only a leader has. It is reset for each term, and is empty in other roles.
struct Leading: Sendable {
    /// A read that waits for a quorum to confirm the leadership.
    struct PendingRead: Sendable {
        var token: UInt64
        /// 0 until the read is assigned to a round.
        var round: UInt64
        var index: LogIndex
    }

    /// The index of the leader's first entry in this term. Committing it commits all earlier entries.
    var termStart: LogIndex = .zero
    /// Every other member, in the order of the configuration.
    var progress: [Progress] = []
    /// Cost of the entries after the commit index.
    var uncommittedBytes = 0
    /// The configuration entry that this leader appended in this term and may still cancel, if any.
    var ownChange: LogIndex?
    /// In request order, so reads that have a round come first.
    var reads: [PendingRead] = []
    var readRound: UInt64 = 0
    var transferTarget: VoterID?
    var transferElapsed: Int32 = 0
    var heartbeatElapsed: Int32 = 0
    /// Whether there may be appends to send.
    var wantsFlush = false

    func progressIndex(_ id: VoterID) -> Int? { progress.firstIndex { $0.id == id } }

    /// Counts a tick, and returns whether a heartbeat is due.
    /// - Parameter spares: wait longer while no message can have been lost. A heartbeat then only has to prevent an election.
    mutating func tickHeartbeat(_ limits: MemberLimits, last: LogIndex, spares: Bool) -> Bool {
        heartbeatElapsed += 1
        guard heartbeatElapsed >= limits.heartbeatTicks else { return false }
        guard spares, heartbeatElapsed < limits.electionTicks / 3, reads.isEmpty else { return true }
        // The quorum check clears `isActive`. Ask again at once: only an active member can take over the leadership.
        return !progress.allSatisfy { $0.isActive && $0.match == last && $0.state == .replicate }
    }
}
