public import Environment
public import NIOCore

// How a leader replicates its log, and when an entry is committed (Raft §5.3 and §5.4).
//
// An entry that was acknowledged to a client must survive the loss of any minority of the voters, even if all machines lose power. An entry
// takes five steps, and this file follows them:
//
// 1. `propose` appends it to the leader's log in memory.
// 2. At the host's next `takeReady`, `flushAppends` sends it to the followers, while the host writes it to the leader's own journal.
//    Appends are pipelined, within the limits of each member's `Progress`.
// 3. A follower checks that its log matches the leader's just before the entry, replaces any conflicting entries, and appends. Its
//    acknowledgement leaves only when its journal has synced the entry (`sendAfterPersist`).
// 4. The leader records the acknowledgement in the member's `match`. After a rejection, it probes backwards for the point where the logs
//    match. If it no longer has those entries, it offers a snapshot.
// 5. When the entry is durable on a majority of the voters, `advanceLeaderCommit` commits it. The leader counts as one of them once its own
//    journal has synced (`persisted`). The followers learn the commit index from the next append or heartbeat.
//
// Invariants:
// - Only durable entries count toward a commit.
// - A leader commits by counting replicas only an entry of its own term. Earlier entries are committed with it.
// - A leader only appends to its log. A follower truncates only uncommitted entries, and only at the request of its term's leader.
// - No entry has a later term than the member that holds it, and the commit index never decreases.
//
// A message that contradicts these rules trips no `invariant`. It sets `violation`, and the host then decides: it stops the node
// rather than serve records that may be wrong, or it quarantines a member that has only lost entries.

// MARK: - 1. Proposing

extension RaftGroup {
    static let noPayload = ByteBuffer()

    /// Appends an entry. It is committed when it appears in ``Ready/committed`` with the term in which it was proposed. If leadership is
    /// lost before that, the outcome is unknown.
    /// - Parameter isAdmitted: skips the limit of uncommitted bytes. For an entry that completes work which has already passed that limit.
    /// - Returns: the entry's index.
    public mutating func propose(_ payload: ByteBuffer, isAdmitted: Bool = false) throws(ProposeError) -> LogIndex {
        try admit(cost: isAdmitted ? nil : payload.readableBytes + 32)
        return appendAsLeader(.normal, payload)
    }

    /// Appends several entries, all or none.
    /// - Returns: the index of the first entry. If `payloads` is empty, the index that the next entry will get.
    public mutating func propose(_ payloads: [ByteBuffer]) throws(ProposeError) -> LogIndex {
        try admit(cost: payloads.reduce(0) { $0 + $1.readableBytes + 32 })
        let first = log.last.index.next
        for payload in payloads { appendAsLeader(.normal, payload) }
        return first
    }

    /// Throws if an entry of this size would be rejected. It is `mutating` only to avoid copying a group stored in a class.
    public mutating func canPropose(bytes: Int) throws(ProposeError) { try admit(cost: bytes + 32) }

    /// Throws unless this member may accept a proposal of `cost` bytes. Nil skips the limit of uncommitted bytes. So does a log without
    /// uncommitted entries: an oversized proposal could otherwise never succeed.
    private mutating func admit(cost: Int?) throws(ProposeError) {
        guard role == .leader, violation == nil else { throw .notLeader(hint: leader) }
        if let target = leaderState.transferTarget { throw .transferring(to: target) }
        guard let cost, leaderState.uncommittedBytes > 0 else { return }
        if leaderState.uncommittedBytes + cost > limits.uncommittedBytesMax { throw .uncommittedBytesLimit }
    }

    @discardableResult
    mutating func appendAsLeader(_ kind: LogEntry.Kind, _ payload: ByteBuffer) -> LogIndex {
        invariant(role == .leader, "only a leader may append proposals")
        wake(sendsHeartbeat: false)
        let entry = LogEntry(index: log.last.index.next, term: term, kind: kind, payload: payload)
        leaderState.uncommittedBytes += entry.cost
        appendToLog(entry)
        leaderState.wantsFlush = true
        return entry.index
    }

    /// Appends in any role. A configuration takes effect at once, before it is committed.
    mutating func appendToLog(_ entry: LogEntry) {
        invariant(entry.term <= term, "no entry may be of a later term than its member")
        log.append(entry)
        if entry.kind == .configuration, let configuration = Configuration(decoding: entry.payload) {
            membership.append(configuration, at: entry.index)
        }
    }
}

// MARK: - 2. Sending to the followers

extension RaftGroup {
    /// Sends each member the appends that flow control allows.
    mutating func flushAppends(into outbox: inout [RaftMessage], gate: (any AppendGate)? = nil) {
        guard role == .leader, leaderState.wantsFlush else { return }
        leaderState.wantsFlush = false
        // Members with the same next index share one copy of the entries.
        var shared = SharedSlice()
        for i in leaderState.progress.indices { flush(i, &shared, gate, into: &outbox) }
        if commit >= configurationIndex, leaderState.progress.contains(where: \.isLeaving) {
            leaderState.progress.removeAll(where: \.isLeaving)
        }
    }

    /// The entries that were last copied out of the log for an append, starting at `first`.
    private struct SharedSlice {
        var first = LogIndex.zero
        var entries: [LogEntry] = []
    }

    /// Sends what the state of member `i` allows: nothing while it fetches a snapshot, one probe, or a pipeline of appends.
    private mutating func flush(_ i: Int, _ shared: inout SharedSlice, _ gate: (any AppendGate)?, into outbox: inout [RaftMessage]) {
        let member = leaderState.progress[i].id
        switch leaderState.progress[i].state {
        case .snapshot: break
        case .probe:
            if leaderState.progress[i].isPaused || !leaderState.progress[i].wasProbed && gate?.admitsEntries(to: member) == false { return }
            let hasEntries = leaderState.progress[i].beginProbe()
            sendAppend(i, &shared, gate, withEntries: hasEntries, into: &outbox)
        case .replicate:
            while leaderState.progress[i].next <= log.last.index, leaderState.progress[i].hasRoom(limits),
                gate?.admitsEntries(to: member) != false
            {
                leaderState.progress[i].needsEmptyAppend = false
                sendAppend(i, &shared, gate, into: &outbox)
                if leaderState.progress[i].state != .replicate { return }
            }
            // An append without entries carries a new commit index, or finds out whether the appends in flight were lost.
            let lacksCommit = leaderState.progress[i].sentCommit < min(commit, leaderState.progress[i].next.previous)
            if lacksCommit || leaderState.progress[i].needsEmptyAppend { sendAppend(i, &shared, gate, withEntries: false, into: &outbox) }
            leaderState.progress[i].needsEmptyAppend = false
        }
    }

    private mutating func sendAppend(
        _ i: Int, _ shared: inout SharedSlice, _ gate: (any AppendGate)?, withEntries: Bool = true, into outbox: inout [RaftMessage]
    ) {
        let first = leaderState.progress[i].next
        invariant(first > leaderState.progress[i].match, "a leader must not send entries that a member has acknowledged")
        // A former voter may have deleted its log, and must not replay it: see "Newcomers" in RaftGroup+Election.swift.
        if let removal = membership.removal(ofFormerVoter: leaderState.progress[i].id), first <= removal {
            let hasReturned = !leaderState.progress[i].isLeaving
            if hasReturned, removal <= commit, let mark = mark(at: removal) { return sendOffer(i, mark, into: &outbox) }
            // Otherwise it has yet to learn of its removal.
            if hasReturned || removal <= commit { return leaderState.progress[i].pauseUntilHeartbeat() }
        }
        guard let term = log.term(at: first.previous) else { return sendOffer(i, logStart, into: &outbox) }
        var entries: [LogEntry] = []
        if withEntries && first <= log.last.index {
            if shared.first != first {
                shared = SharedSlice(first: first, entries: log.slice(from: first, bytesMax: limits.appendBytesMax))
            }
            entries = shared.entries
            gate?.noteSent(bytes: entries.reduce(0) { $0 + $1.cost }, to: leaderState.progress[i].id)
        }
        let through = entries.last?.index ?? first.previous
        let append = Append(previous: LogPosition(index: first.previous, term: term), commit: commit, entries: entries)
        outbox.append(RaftMessage(from: id, to: leaderState.progress[i].id, term: self.term, kind: .append(append)))
        leaderState.progress[i].sentCommit = max(leaderState.progress[i].sentCommit, min(commit, through))
        if leaderState.progress[i].state == .replicate && !entries.isEmpty {
            leaderState.progress[i].next = through.next
            leaderState.progress[i].inFlight.append(through)
        }
    }

    /// Offers a snapshot that reaches at least `mark`, in place of the entries that the member needs.
    private mutating func sendOffer(_ i: Int, _ mark: SnapshotMark, into outbox: inout [RaftMessage]) {
        leaderState.progress[i].becomeSnapshot()
        outbox.append(RaftMessage(from: id, to: leaderState.progress[i].id, term: term, kind: .snapshotOffer(mark)))
    }

    /// Reports that the ``AppendGate`` may now admit entries that it has held back.
    public mutating func resumeAppends() { leaderState.wantsFlush = role == .leader }

    /// - Parameter quiesce: tells the followers to go to sleep.
    mutating func broadcastHeartbeat(quiesce: Bool = false) {
        leaderState.heartbeatElapsed = 0
        let readRound = leaderState.reads.isEmpty ? 0 : leaderState.readRound
        for progress in leaderState.progress {
            let heartbeat = Heartbeat(commit: min(progress.match, commit), readRound: readRound, quiesce: quiesce)
            send(to: progress.id, .heartbeat(heartbeat))
        }
    }
}

// MARK: - 3. On a follower

extension RaftGroup {
    /// Accepts the entries if this log contains the one before them. Otherwise tells the leader where the logs may still match.
    mutating func receiveAppend(_ append: Append, from sender: VoterID) {
        invariant(role == .follower && leader == sender, "a member may accept entries only from the leader that it follows")
        if catchUpTarget.isPresent { setCatchUpTarget(append) }
        let match = append.entries.last?.index ?? append.previous.index
        if log.contradicts(append.previous, committed: commit) { return violation = .committedOverwritten(at: append.previous.index) }
        if match <= commit {
            // A late or duplicate append. The log matches the leader's through `commit`.
            return sendAfterPersist(to: sender, .appendResponse(.accepted(match: commit)))
        }
        guard append.previous.index < commit || log.term(at: append.previous.index) == append.previous.term else {
            let hint = log.lastPosition(notAfter: append.previous.index, termAtMost: append.previous.term)
            // The logs agree through `commit` in any case.
            let agreed = LogPosition(index: commit, term: log.term(at: commit) ?? .zero)
            let best = hint.map { $0.index > commit ? $0 : agreed } ?? agreed
            return send(to: sender, .appendResponse(.rejected(previous: append.previous.index, hint: best)))
        }
        guard mergeEntries(append.entries) else { return }
        if catchUpTarget.isPresent { clearCatchUpTargetIfReached() }
        advanceFollowerCommit(to: min(append.commit, match))
        sendAfterPersist(to: sender, .appendResponse(.accepted(match: match)))
    }

    /// Removes conflicting entries and appends the new ones (Raft §5.3). A matching entry does not truncate what follows it, because the
    /// message may be stale.
    /// - Returns: false if committed entries would have to be removed.
    private mutating func mergeEntries(_ entries: [LogEntry]) -> Bool {
        for entry in entries where entry.index > log.start.index {
            if let existing = log.term(at: entry.index) {
                if existing == entry.term { continue }
                if entry.index <= commit {
                    violation = .committedOverwritten(at: entry.index)
                    return false
                }
                truncate(from: entry.index)
            }
            appendToLog(entry)
        }
        return true
    }

    mutating func truncate(from index: LogIndex) {
        invariant(role == .follower && index > commit, "only a follower may truncate its log, and only uncommitted entries")
        log.truncate(from: index)
        membership.truncate(from: index)
        let last = index.previous
        durableIndex = min(durableIndex, last)
        handedToJournal = min(handedToJournal, last)
        writes.clamp(to: last)
    }

    /// Adopts the leader's commit index, and either responds or goes to sleep.
    mutating func receiveHeartbeat(_ heartbeat: Heartbeat, from sender: VoterID) {
        // The leader only sends a commit index that this member has acknowledged as durable.
        if heartbeat.commit > log.last.index {
            if catchUpTarget.isPresent {
                // This node held the replica before, and acknowledged those entries then. The rejection makes the leader start again.
                return send(to: sender, .appendResponse(.rejected(previous: heartbeat.commit, hint: log.last)))
            }
            violation = .commitBeyondLog(commit: heartbeat.commit, last: log.last.index)
            return
        }
        advanceFollowerCommit(to: heartbeat.commit)
        if heartbeat.quiesce {
            isQuiescent = commit == log.last.index && heartbeat.commit == commit && durableIndex == commit
            if isQuiescent { shrink() }
        } else {
            isQuiescent = false
            send(to: sender, .heartbeatResponse(readRound: heartbeat.readRound))
        }
    }

    /// Asks the host to fetch the offered snapshot, unless this log already reaches its last entry.
    mutating func receiveOffer(_ mark: SnapshotMark, from sender: VoterID) {
        if mark.index <= commit {
            return sendAfterPersist(to: sender, .appendResponse(.accepted(match: commit)))
        }
        if log.term(at: mark.index) == mark.term {
            // The log already has the mark's entry, so no snapshot is needed.
            advanceFollowerCommit(to: mark.index)
            return sendAfterPersist(to: sender, .appendResponse(.accepted(match: mark.index)))
        }
        send(to: sender, .snapshotResponse(.fetching))
        if let known = offer.value, known.from == sender, known.mark.index >= mark.index { return }
        offer = BoxedOptional(Ready.Offer(from: sender, mark: mark))
        offerIsNew = true
    }
}

// MARK: - 4. The followers' responses

extension RaftGroup {
    mutating func receiveAppendResponse(_ response: AppendResponse, from sender: VoterID) {
        invariant(role == .leader, "only a leader may count acknowledgements")
        guard let i = leaderState.progressIndex(sender) else { return }
        leaderState.progress[i].isActive = true
        switch response {
        case .accepted(let match):
            // A member cannot have more entries than the leader.
            guard match <= log.last.index else { return }
            receiveAccepted(i, match)
        case .rejected(let previous, let hint):
            if hint.index < leaderState.progress[i].match, !membership.current.isVoter(sender) {
                // A learner rejoined without its log, or the response is stale. Resetting is safe: no quorum counts a learner's entries.
                leaderState.progress[i].restart(at: hint.index.next)
                leaderState.wantsFlush = true
                return wakeIfAsleep()
            }
            // Find our last entry at or before the hint whose term is not above the hint's. All entries in between conflict.
            let resume = log.lastPosition(notAfter: hint.index, termAtMost: hint.term)?.index ?? min(hint.index, log.start.index.previous)
            if leaderState.progress[i].reject(previous: previous, resume: resume) {
                leaderState.wantsFlush = true
                wakeIfAsleep()
            }
        }
    }

    /// Records that the log of member `i` is durable through `match`, which may commit entries or complete a transfer.
    private mutating func receiveAccepted(_ i: Int, _ match: LogIndex) {
        let isNew = leaderState.progress[i].accept(match)
        if match == log.last.index { leaderState.progress[i].mayDropEntries = false }
        leaderState.progress[i].replicateIfMatched(at: match, logStart: log.start.index)
        leaderState.wantsFlush = true
        let member = leaderState.progress[i].id
        if isNew { advanceLeaderCommit() }
        if role == .leader { continueTransfer(member) }
    }

    mutating func receiveHeartbeatResponse(_ readRound: UInt64, from sender: VoterID, resends: Bool, isEager: Bool) {
        guard let i = leaderState.progressIndex(sender) else { return }
        leaderState.progress[i].isActive = true
        if readRound > leaderState.progress[i].readRound && readRound <= leaderState.readRound {
            leaderState.progress[i].readRound = readRound
            finishReads()
        }
        if resends, leaderState.progress[i].resume(last: log.last.index, isEager: isEager, limits) { leaderState.wantsFlush = true }
    }

    mutating func receiveSnapshotResponse(_ progress: SnapshotProgress, from sender: VoterID) {
        guard let i = leaderState.progressIndex(sender) else { return }
        leaderState.progress[i].isActive = true
        guard leaderState.progress[i].state == .snapshot else { return }
        switch progress {
        case .fetching: leaderState.progress[i].offerElapsed = 0
        // The next probe leads to a new offer.
        case .failed: leaderState.progress[i].pauseUntilHeartbeat()
        }
    }

    /// Reports that messages to `node` were lost. The pipelined appends are sent again once the member on that node responds.
    public mutating func reportUnreachable(_ node: NodeID) {
        guard role == .leader else { return }
        for i in leaderState.progress.indices where leaderState.progress[i].id.node == node && leaderState.progress[i].state == .replicate {
            leaderState.progress[i].becomeProbe()
        }
    }
}

// MARK: - 5. Committing

extension RaftGroup {
    /// Commits the entries that are durable on a majority. Only an entry of the current term is committed by counting replicas. That
    /// commits all earlier entries too (Raft §5.4.2, figure 8).
    mutating func advanceLeaderCommit() {
        guard role == .leader else { return }
        let reached = LogIndex(quorumValue(.durable))
        guard reached > commit, log.term(at: reached) == term else { return }
        leaderState.uncommittedBytes -= log.cost(from: commit.next, through: reached)
        invariant(leaderState.uncommittedBytes >= 0, "an entry must be committed only once")
        commit = reached
        leaderState.wantsFlush = true
        continueMembershipChange()
    }

    mutating func advanceFollowerCommit(to index: LogIndex) {
        invariant(role != .leader, "a leader may commit only by counting replicas")
        if index > commit { commit = index }
    }

    /// Learns from another member that the entry at `position` is committed. If this log has that entry, the logs match up to it (Raft
    /// §5.3), so the entries can be applied without a leader.
    public mutating func noteCommitted(_ position: LogPosition) {
        if role != .leader, log.term(at: position.index) == position.term { advanceFollowerCommit(to: position.index) }
    }
}

/// The value to compare among voters. An enum instead of a closure, because this runs on every acknowledgement.
enum QuorumMeasure {
    /// How much of the log is durable.
    case durable
    /// The newest read round that the voter has confirmed. The leader counts as confirming every round.
    case readRound
    /// 1 if the voter was heard from since the last quorum check, otherwise 0.
    case activity
}

extension RaftGroup {
    /// The largest value that a majority of the voters has reached. A joint configuration needs a majority of the outgoing voters too.
    func quorumValue(_ measure: QuorumMeasure) -> UInt64 {
        let configuration = membership.current
        let incoming = majorityValue(configuration.voters, measure)
        return configuration.isJoint ? min(incoming, majorityValue(configuration.outgoing, measure)) : incoming
    }

    /// There are few voters (about 7 at most), so comparing all pairs is faster than sorting, and does not allocate.
    private func majorityValue(_ voters: [VoterID], _ measure: QuorumMeasure) -> UInt64 {
        if voters.count == 1 { return value(of: voters[0], measure) }
        let quorum = voters.count / 2 + 1
        var best: UInt64 = 0
        for candidate in voters {
            let reached = value(of: candidate, measure)
            if reached <= best { continue }
            var count = 0
            for voter in voters where value(of: voter, measure) >= reached { count += 1 }
            if count >= quorum { best = reached }
        }
        return best
    }

    private func value(of voter: VoterID, _ measure: QuorumMeasure) -> UInt64 {
        if voter == id {
            switch measure {
            case .durable: return durableIndex.rawValue
            case .readRound: return .max
            case .activity: return 1
            }
        }
        guard let i = leaderState.progressIndex(voter) else { return 0 }
        switch measure {
        case .durable: return leaderState.progress[i].match.rawValue
        case .readRound: return leaderState.progress[i].readRound
        case .activity: return leaderState.progress[i].isActive ? 1 : 0
        }
    }
}
