import Environment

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

    mutating func appendToLog(_ entry: LogEntry) {
        log.append(entry)
        if entry.kind == .configuration, let configuration = Configuration(decoding: entry.payload) {
            membership.append(configuration, at: entry.index)
        }
    }

    mutating func truncate(from index: LogIndex) {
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

    /// Learns from another member that the entry at `position` is committed. If this log has that entry, the logs match up to it (Raft
    /// §5.3), so the entries can be applied without a leader.
    public mutating func noteCommitted(_ position: LogPosition) {
        if role != .leader, log.term(at: position.index) == position.term { advanceFollowerCommit(to: position.index) }
    }

    mutating func advanceFollowerCommit(to index: LogIndex) {
        if index > commit { commit = index }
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
