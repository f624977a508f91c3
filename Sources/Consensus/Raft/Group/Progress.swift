public import Environment

// What a leader knows of the other members, and how much it may send to each.
//
// A new leader does not know where a member's log matches its own, and a member may be slow, full or gone. Sending blindly would fill the
// network with entries that are dropped. So each member is in one of three states, as in etcd's `tracker.Progress`:
//
// - `probe`: the leader sends one append, and waits for a response. A rejection moves `next` back. An acknowledgement leads to `replicate`.
// - `replicate`: the leader pipelines appends. A rejection, or the loss of the member's node, leads back to `probe`.
// - `snapshot`: the member needs entries that the leader no longer has. It gets none until it has installed a snapshot.
//
// Invariants:
// - `match < next`, and `match` counts only what the member has acknowledged as durable.
// - `inFlight` is empty outside the `replicate` state.

/// State that only a leader has. It is reset for each term, and is empty in other roles.
struct LeaderState: Sendable {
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
    var cancellableChange: LogIndex?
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
    /// - Parameter spares: send fewer heartbeats while all members have the whole log. They then only have to prevent an election.
    mutating func tickHeartbeat(_ limits: MemberLimits, last: LogIndex, spares: Bool) -> Bool {
        heartbeatElapsed += 1
        guard heartbeatElapsed >= limits.heartbeatTicks else { return false }
        guard spares, heartbeatElapsed < limits.electionTicks / 3, reads.isEmpty else { return true }
        // The quorum check clears `isActive`. Ask again at once: only an active member can take over the leadership.
        return !progress.allSatisfy { $0.isActive && $0.match == last && $0.state == .replicate }
    }
}

/// The leader's replication and flow-control state for one other member.
struct Progress: Sendable {
    let id: VoterID
    /// The member's log is durable and matches the leader's through this index.
    var match: LogIndex = .zero
    /// The next entry to send.
    var next: LogIndex
    /// The highest commit index that the member can have learnt from the appends sent.
    var sentCommit: LogIndex = .zero
    /// The newest read round that the member has confirmed.
    var readRound: UInt64 = 0
    /// The last index of each unacknowledged append, oldest first. Used only in the replicate state.
    var inFlight: [LogIndex] = []
    var state: ReplicaStatus.State = .probe
    /// Probe state: an append was sent, and the next one waits for any response.
    var isPaused = false
    /// Replicate state: send an append even if there are no new entries, so that the member can reject it if it lacks some.
    var needsEmptyAppend = false
    /// Probe state: an earlier probe carried the entries from `next` on. They may still be on their way, so the next probe is empty.
    var wasProbed = false
    /// The member lacks entries, and has stored none since an empty probe. It may be dropping them, for example because its disk is full.
    /// Until it stores one, at most one append is in flight, and the host sees the member as being probed.
    var mayDropEntries = false
    /// `match` at the member's last heartbeat response.
    var matchAtHeartbeat: LogIndex = .zero
    /// Heard from since the last quorum check.
    var isActive = false
    /// The member was removed. It still receives the log until its removal is committed.
    var isLeaving = false
    /// Snapshot state: ticks since the offer.
    var offerElapsed: Int32 = 0

    /// Whether another append may be in flight.
    func hasRoom(_ limits: MemberLimits) -> Bool { inFlight.count < (mayDropEntries ? 1 : max(1, limits.inFlightAppendsMax)) }

    /// Records that a probe is sent. Each heartbeat response causes another, even if the last one is still in a queue, so only the first
    /// has entries.
    /// - Returns: whether this probe may have entries.
    mutating func beginProbe() -> Bool {
        isPaused = true
        mayDropEntries = wasProbed
        wasProbed = true
        return !mayDropEntries
    }

    /// Handles a heartbeat response, which allows the next probe.
    /// - Parameter isEager: also allow one append with entries, whatever is in flight.
    /// - Returns: whether there may be something to send.
    mutating func resume(last: LogIndex, isEager: Bool, _ limits: MemberLimits) -> Bool {
        isPaused = false
        if isEager, state == .probe { wasProbed = false }
        if isEager, !hasRoom(limits) { inFlight.removeFirst() }
        // No progress since the last heartbeat, so the appends in flight may be lost. The response to an empty append either acknowledges
        // them all, or shows the gap.
        if state == .replicate, match.next < next, match == matchAtHeartbeat { needsEmptyAppend = true }
        matchAtHeartbeat = match
        return match < last || state == .probe
    }

    /// Begins to pipeline appends if an acknowledgement of `index` allows it.
    mutating func replicateIfMatched(at index: LogIndex, logStart: LogIndex) {
        switch state {
        case .probe:
            // Even if `match` did not advance: the logs agree at `next - 1`, which is all that a probe checks.
            if index.next >= next { becomeReplicate() }
        case .snapshot:
            // The member can continue from the log again, whether through this snapshot, an older one or appends that were in flight.
            if index >= logStart { becomeReplicate() }
        case .replicate: break
        }
    }

    mutating func becomeProbe() {
        // Pipelined appends may be lost, so resume after the last acknowledged entry.
        next = match.next
        // The commit index that they carried may be lost too.
        sentCommit = min(sentCommit, match)
        state = .probe
        isPaused = false
        inFlight.removeAll(keepingCapacity: true)
    }

    /// Sends nothing until the member's next heartbeat response triggers a probe.
    mutating func pauseUntilHeartbeat() {
        becomeProbe()
        isPaused = true
    }

    /// Forgets what the member has acknowledged, and probes its log before `next`.
    mutating func restart(at next: LogIndex) {
        match = .zero
        becomeProbe()
        self.next = next
    }

    mutating func becomeReplicate() {
        next = match.next
        state = .replicate
        isPaused = false
        inFlight.removeAll(keepingCapacity: true)
    }

    mutating func becomeSnapshot() {
        state = .snapshot
        isPaused = false
        offerElapsed = 0
        inFlight.removeAll(keepingCapacity: true)
    }

    /// Records that the member's log matches through `index`.
    /// - Returns: whether `match` advanced.
    mutating func accept(_ index: LogIndex) -> Bool {
        let isNew = index > match
        // An empty probe ends before `next`. A later index shows stored entries, even if their probe has been repeated meanwhile.
        if state == .probe ? index >= next : isNew { mayDropEntries = false }
        if isNew { match = index }
        if next <= match { next = match.next }
        var answered = 0
        while answered < inFlight.count && inFlight[answered] <= index { answered += 1 }
        if answered == inFlight.count { inFlight.removeAll(keepingCapacity: true) } else { inFlight.removeFirst(answered) }
        return isNew
    }

    /// Records that the member rejected the append after `previous`. `resume` is the last index at which the logs can still match.
    /// - Returns: false if the rejection is stale.
    mutating func reject(previous: LogIndex, resume: LogIndex) -> Bool {
        switch state {
        case .replicate:
            if previous <= match { return false }
            becomeProbe()
        case .probe:
            if next.previous != previous { return false }
            wasProbed = false
        case .snapshot:
            return false
        }
        next = max(min(previous, resume.next), match.next)
        isPaused = false
        return true
    }
}

/// What a leader knows of another member.
public struct ReplicaStatus: Hashable, Sendable {
    public enum State: UInt8, Sendable {
        /// The leader searches for the point where the logs match, one append at a time.
        case probe
        /// Appends are pipelined.
        case replicate
        /// The member needs compacted entries, and was offered a snapshot.
        case snapshot
    }

    public var id: VoterID
    public var isVoter: Bool
    public var state: State
    /// The member's log is durable and matches the leader's through this index.
    public var match: LogIndex
    /// Whether the member has responded since the last quorum check, which runs once per election timeout.
    public var isActive: Bool
}

/// The host's flow control across Raft groups. It must not access the group that calls it.
public protocol AppendGate: AnyObject {
    /// Whether one more append with entries may go to the member. After a refusal the host must call ``RaftGroup/resumeAppends()``.
    func admitsEntries(to member: VoterID) -> Bool

    func noteSent(bytes: Int, to member: VoterID)
}
