import Environment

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
    var isPoked = false
    /// Probe state: the entries from `next` on may be on their way already, so the next probe has none.
    var wasProbed = false
    /// The member lacks entries, and has stored none since an empty probe. It may be dropping them, so at most one append is in flight,
    /// and the host still sees it as being probed.
    var isUnproven = false
    /// `match` at the member's last heartbeat response.
    var matchAtHeartbeat: LogIndex = .zero
    /// Heard from since the last quorum check.
    var isActive = false
    /// The member was removed. It still receives the log until its removal is committed.
    var isLeaving = false
    /// Snapshot state: ticks since the offer.
    var offerElapsed: Int32 = 0

    func hasRoom(_ limits: MemberLimits) -> Bool { inFlight.count < (isUnproven ? 1 : max(1, limits.inFlightAppendsMax)) }

    /// Each heartbeat repeats a probe, even while the last one still waits in a queue.
    /// - Returns: whether this probe may have entries.
    mutating func beginProbe() -> Bool {
        isPaused = true
        isUnproven = wasProbed
        wasProbed = true
        return !isUnproven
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
        if state == .replicate, match.next < next, match == matchAtHeartbeat { isPoked = true }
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
        if state == .probe ? index >= next : isNew { isUnproven = false }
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
