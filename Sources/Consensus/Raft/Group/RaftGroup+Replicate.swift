public import Environment

/// How the leader replicates its log and advances the commit index.
extension RaftGroup {
    // MARK: Sending

    /// Reports that the ``AppendGate`` may now admit entries that it has held back.
    public mutating func resumeAppends() { leading.wantsFlush = role == .leader }

    /// Sends each member the appends that flow control allows.
    mutating func flushAppends(into outbox: inout [RaftMessage], gate: (any AppendGate)? = nil) {
        guard role == .leader, leading.wantsFlush else { return }
        leading.wantsFlush = false
        // Members with the same next index share one copy of the entries.
        var shared = SharedSlice()
        for i in leading.progress.indices { flush(i, &shared, gate, into: &outbox) }
        if commit >= configurationIndex, leading.progress.contains(where: \.isLeaving) { leading.progress.removeAll(where: \.isLeaving) }
    }

    private struct SharedSlice {
        var first = LogIndex.zero
        var entries: [LogEntry] = []
    }

    private mutating func flush(_ i: Int, _ shared: inout SharedSlice, _ gate: (any AppendGate)?, into outbox: inout [RaftMessage]) {
        let member = leading.progress[i].id
        switch leading.progress[i].state {
        case .snapshot: break
        case .probe:
            if leading.progress[i].isPaused || !leading.progress[i].wasProbed && gate?.admitsEntries(to: member) == false { return }
            let hasEntries = leading.progress[i].beginProbe()
            sendAppend(i, &shared, gate, withEntries: hasEntries, into: &outbox)
        case .replicate:
            while leading.progress[i].next <= log.last.index, leading.progress[i].hasRoom(limits), gate?.admitsEntries(to: member) != false
            {
                leading.progress[i].isPoked = false
                sendAppend(i, &shared, gate, into: &outbox)
                if leading.progress[i].state != .replicate { return }
            }
            let isBehind = leading.progress[i].sentCommit < min(commit, leading.progress[i].next.previous)
            if isBehind || leading.progress[i].isPoked { sendAppend(i, &shared, gate, withEntries: false, into: &outbox) }
            leading.progress[i].isPoked = false
        }
    }

    private mutating func sendAppend(
        _ i: Int, _ shared: inout SharedSlice, _ gate: (any AppendGate)?, withEntries: Bool = true, into outbox: inout [RaftMessage]
    ) {
        let first = leading.progress[i].next
        guard let term = log.term(at: first.previous) else { return sendOffer(i, into: &outbox) }
        var entries: [LogEntry] = []
        if withEntries && first <= log.last.index {
            if shared.first != first {
                shared = SharedSlice(first: first, entries: log.slice(from: first, bytesMax: limits.appendBytesMax))
            }
            entries = shared.entries
            gate?.noteSent(bytes: entries.reduce(0) { $0 + $1.cost }, to: leading.progress[i].id)
        }
        let through = entries.last?.index ?? first.previous
        let append = Append(previous: LogPosition(index: first.previous, term: term), commit: commit, entries: entries)
        outbox.append(RaftMessage(from: id, to: leading.progress[i].id, term: self.term, kind: .append(append)))
        leading.progress[i].sentCommit = max(leading.progress[i].sentCommit, min(commit, through))
        if leading.progress[i].state == .replicate && !entries.isEmpty {
            leading.progress[i].next = through.next
            leading.progress[i].inFlight.append(through)
        }
    }

    /// Offers a snapshot, because the entries that the member needs were compacted.
    private mutating func sendOffer(_ i: Int, into outbox: inout [RaftMessage]) {
        leading.progress[i].becomeSnapshot()
        outbox.append(RaftMessage(from: id, to: leading.progress[i].id, term: term, kind: .snapshotOffer(logStart)))
    }

    mutating func broadcastHeartbeat(quiesce: Bool = false) {
        leading.heartbeatElapsed = 0
        let readRound = leading.reads.isEmpty ? 0 : leading.readRound
        for progress in leading.progress {
            let heartbeat = Heartbeat(commit: min(progress.match, commit), readRound: readRound, quiesce: quiesce)
            send(to: progress.id, .heartbeat(heartbeat))
        }
    }

    // MARK: Responses

    mutating func receiveAppendResponse(_ response: AppendResponse, from sender: VoterID) {
        guard let i = leading.progressIndex(sender) else { return }
        leading.progress[i].isActive = true
        switch response {
        case .accepted(let match):
            // A member cannot have more entries than the leader.
            guard match <= log.last.index else { return }
            receiveAccepted(i, match)
        case .rejected(let previous, let hint):
            if hint.index < leading.progress[i].match, !membership.current.isVoter(sender) {
                // A learner rejoined without its log, or the response is stale. Resetting is safe: no quorum counts a learner's entries.
                leading.progress[i].restart(at: hint.index.next)
                leading.wantsFlush = true
                return wakeIfAsleep()
            }
            // Find our last entry at or before the hint whose term is not above the hint's. All entries in between conflict.
            let resume = log.lastPosition(notAfter: hint.index, termAtMost: hint.term)?.index ?? min(hint.index, log.start.index.previous)
            if leading.progress[i].reject(previous: previous, resume: resume) {
                leading.wantsFlush = true
                wakeIfAsleep()
            }
        }
    }

    private mutating func receiveAccepted(_ i: Int, _ match: LogIndex) {
        let isNew = leading.progress[i].accept(match)
        if match == log.last.index { leading.progress[i].isUnproven = false }
        leading.progress[i].replicateIfMatched(at: match, logStart: log.start.index)
        leading.wantsFlush = true
        let member = leading.progress[i].id
        if isNew { advanceLeaderCommit() }
        if role == .leader { continueTransfer(member) }
    }

    mutating func receiveHeartbeatResponse(_ readRound: UInt64, from sender: VoterID, resends: Bool, isEager: Bool) {
        guard let i = leading.progressIndex(sender) else { return }
        leading.progress[i].isActive = true
        if readRound > leading.progress[i].readRound && readRound <= leading.readRound {
            leading.progress[i].readRound = readRound
            finishReads()
        }
        if resends, leading.progress[i].resume(last: log.last.index, isEager: isEager, limits) { leading.wantsFlush = true }
    }

    mutating func receiveSnapshotResponse(_ progress: SnapshotProgress, from sender: VoterID) {
        guard let i = leading.progressIndex(sender) else { return }
        leading.progress[i].isActive = true
        guard leading.progress[i].state == .snapshot else { return }
        switch progress {
        case .fetching: leading.progress[i].offerElapsed = 0
        case .failed:
            // The next heartbeat response triggers a probe, which leads to a new offer.
            leading.progress[i].becomeProbe()
            leading.progress[i].isPaused = true
        }
    }

    /// Reports that messages to `node` were lost. The pipelined appends are sent again once the member on that node responds.
    public mutating func reportUnreachable(_ node: NodeID) {
        guard role == .leader else { return }
        for i in leading.progress.indices where leading.progress[i].id.node == node && leading.progress[i].state == .replicate {
            leading.progress[i].becomeProbe()
        }
    }

    // MARK: Committing

    /// Only an entry of the current term is committed by counting replicas. That commits all earlier entries (Raft §5.4.2, figure 8).
    mutating func advanceLeaderCommit() {
        guard role == .leader else { return }
        let reached = LogIndex(quorumValue(.durable))
        guard reached > commit, log.term(at: reached) == term else { return }
        leading.uncommittedBytes -= log.cost(from: commit.next, through: reached)
        commit = reached
        leading.wantsFlush = true
        continueChange()
    }
}
