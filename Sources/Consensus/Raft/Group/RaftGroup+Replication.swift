public import Environment
public import NIOCore

/// Proposals.
extension RaftGroup {
    static let noPayload = ByteBuffer()

    /// Appends an entry. It is committed when it appears in ``Ready/committed`` with the term in which it was proposed. If leadership is
    /// lost before that, the outcome is unknown.
    /// - Parameter isAdmitted: the entry may exceed the limit of uncommitted bytes, because the work that it completes was within it.
    /// - Returns: the entry's index.
    public mutating func propose(_ payload: ByteBuffer, isAdmitted: Bool = false) throws(ProposeError) -> LogIndex {
        try admit(cost: isAdmitted ? nil : payload.readableBytes + 32)
        return appendOwn(.normal, payload)
    }

    /// Appends several entries, all or none.
    /// - Returns: the index of the first entry. If `payloads` is empty, the index that the next entry will get.
    public mutating func propose(_ payloads: [ByteBuffer]) throws(ProposeError) -> LogIndex {
        try admit(cost: payloads.reduce(0) { $0 + $1.readableBytes + 32 })
        let first = log.last.index.next
        for payload in payloads { appendOwn(.normal, payload) }
        return first
    }

    /// Throws if an entry of this size would be rejected. It is `mutating` only to avoid copying a group stored in a class.
    public mutating func canPropose(bytes: Int) throws(ProposeError) { try admit(cost: bytes + 32) }

    /// With no uncommitted entries, a proposal of any size is admitted. Otherwise an oversized one could never succeed.
    private mutating func admit(cost: Int?) throws(ProposeError) {
        guard role == .leader, violation == nil else { throw .notLeader(hint: leader) }
        if let target = leading.transferTarget { throw .transferring(to: target) }
        guard let cost, leading.uncommittedBytes > 0 else { return }
        if leading.uncommittedBytes + cost > limits.uncommittedBytesMax { throw .uncommittedBytesLimit }
    }

    @discardableResult
    mutating func appendOwn(_ kind: LogEntry.Kind, _ payload: ByteBuffer) -> LogIndex {
        invariant(role == .leader, "only a leader may append proposals")
        wake(sendsHeartbeat: false)
        let entry = LogEntry(index: log.last.index.next, term: term, kind: kind, payload: payload)
        leading.uncommittedBytes += entry.cost
        appendToLog(entry)
        leading.wantsFlush = true
        return entry.index
    }

    mutating func appendToLog(_ entry: LogEntry) {
        log.append(entry)
        if entry.kind == .configuration, let configuration = Configuration(decoding: entry.payload) {
            membership.append(configuration, at: entry.index)
        }
    }
}

/// How the leader replicates its log and advances the commit index.
extension RaftGroup {
    // MARK: Sending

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

    /// Reports that the ``AppendGate`` may now admit entries that it has held back.
    public mutating func resumeAppends() { leading.wantsFlush = role == .leader }

    mutating func broadcastHeartbeat(quiesce: Bool = false) {
        leading.heartbeatElapsed = 0
        let readRound = leading.reads.isEmpty ? 0 : leading.readRound
        for progress in leading.progress {
            let heartbeat = Heartbeat(commit: min(progress.match, commit), readRound: readRound, quiesce: quiesce)
            send(to: progress.id, .heartbeat(heartbeat))
        }
    }
}

/// How a follower handles the leader's messages.
extension RaftGroup {
    mutating func receiveAppend(_ append: Append, from sender: VoterID) {
        if arrival.isPresent { noteArrival(append) }
        let match = append.entries.last?.index ?? append.previous.index
        if log.contradicts(append.previous, committed: commit) { return violation = .committedOverwritten(at: append.previous.index) }
        if match <= commit {
            // A late or duplicate append. The log matches the leader's through `commit`.
            return sendBound(to: sender, .appendResponse(.accepted(match: commit)))
        }
        guard append.previous.index < commit || log.term(at: append.previous.index) == append.previous.term else {
            let hint = log.lastPosition(notAfter: append.previous.index, termAtMost: append.previous.term)
            // The logs agree through `commit` in any case.
            let agreed = LogPosition(index: commit, term: log.term(at: commit) ?? .zero)
            let best = hint.map { $0.index > commit ? $0 : agreed } ?? agreed
            return send(to: sender, .appendResponse(.rejected(previous: append.previous.index, hint: best)))
        }
        guard adopt(append.entries) else { return }
        if arrival.isPresent { endArrival() }
        advanceFollowerCommit(to: min(append.commit, match))
        sendBound(to: sender, .appendResponse(.accepted(match: match)))
    }

    /// Removes conflicting entries and appends the new ones (Raft §5.3). A matching entry does not truncate what follows it, because the
    /// message may be stale.
    /// - Returns: false if committed entries would have to be removed.
    private mutating func adopt(_ entries: [LogEntry]) -> Bool {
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

    private mutating func truncate(from index: LogIndex) {
        invariant(role == .follower && index > commit, "only a follower may truncate its log, and only uncommitted entries")
        log.truncate(from: index)
        membership.truncate(from: index)
        let last = index.previous
        stable = min(stable, last)
        handedToJournal = min(handedToJournal, last)
        writes.clamp(to: last)
    }

    mutating func receiveHeartbeat(_ heartbeat: Heartbeat, from sender: VoterID) {
        // The leader only sends a commit index that this member has acknowledged as durable.
        if heartbeat.commit > log.last.index {
            if arrival.isPresent {
                // A previous incarnation of this replica acknowledged it.
                return send(to: sender, .appendResponse(.rejected(previous: heartbeat.commit, hint: log.last)))
            }
            violation = .commitBeyondLog(commit: heartbeat.commit, last: log.last.index)
            return
        }
        advanceFollowerCommit(to: heartbeat.commit)
        if heartbeat.quiesce {
            isQuiescent = commit == log.last.index && heartbeat.commit == commit && stable == commit
            if isQuiescent { shrink() }
        } else {
            isQuiescent = false
            send(to: sender, .heartbeatResponse(readRound: heartbeat.readRound))
        }
    }

    mutating func receiveOffer(_ mark: SnapshotMark, from sender: VoterID) {
        if mark.index <= commit {
            return sendBound(to: sender, .appendResponse(.accepted(match: commit)))
        }
        if log.term(at: mark.index) == mark.term {
            // The log already has the mark's entry, so no snapshot is needed.
            advanceFollowerCommit(to: mark.index)
            return sendBound(to: sender, .appendResponse(.accepted(match: mark.index)))
        }
        send(to: sender, .snapshotResponse(.fetching))
        if let known = offer.value, known.from == sender, known.mark.index >= mark.index { return }
        offer = Rare(Ready.Offer(from: sender, mark: mark))
        offerIsNew = true
    }
}

extension RaftGroup {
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
}

extension RaftGroup {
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

    mutating func advanceFollowerCommit(to index: LogIndex) {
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
            case .durable: return stable.rawValue
            case .readRound: return .max
            case .activity: return 1
            }
        }
        guard let i = leading.progressIndex(voter) else { return 0 }
        switch measure {
        case .durable: return leading.progress[i].match.rawValue
        case .readRound: return leading.progress[i].readRound
        case .activity: return leading.progress[i].isActive ? 1 : 0
        }
    }
}
