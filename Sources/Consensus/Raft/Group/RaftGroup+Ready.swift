import Environment

/// The group's output to its host.
extension RaftGroup {
    /// Whether ``takeReady(into:)`` would return any work.
    public var hasReady: Bool {
        if violation != nil || leadership != reported || offerIsNew { return true }
        if !messages.isEmpty || !boundMessages.isEmpty || !reads.isEmpty { return true }
        if hasUnjournaled || applicable > handedToApply { return true }
        guard role == .leader else { return false }
        return leading.wantsFlush || (leading.reads.last?.round == 0 && isEstablished)
    }

    /// Clears `ready` and fills it with the pending work. Each item is returned once.
    public mutating func takeReady(into ready: inout Ready, gate: (any AppendGate)? = nil) {
        ready.clear()
        if let violation {
            ready.violation = violation
            return
        }
        if role == .leader {
            startReadRound()
            flushAppends(into: &ready.messages, gate: gate)
        }
        if leadership != reported {
            reported = leadership
            ready.leadership = reported
        }
        messages.move(to: &ready.messages, keepsBuffer: !isQuiescent)
        invariant(applied <= handedToApply && handedToApply <= commit, "only committed entries may be applied")
        invariant(commit <= log.last.index, "the commit index must not be past the end of the log")
        invariant(stable <= handedToJournal && handedToJournal <= log.last.index, "only journaled entries of the log may count as durable")
        takeWrite(into: &ready)
        let through = applicable
        log.copy(from: handedToApply.next, through: through, into: &ready.committed)
        handedToApply = max(handedToApply, through)
        if offerIsNew {
            offerIsNew = false
            ready.offer = offer.value
        }
        if !reads.isEmpty {
            ready.reads.append(contentsOf: reads)
            reads.removeAll(keepingCapacity: true)
        }
    }

    /// Reports that the write with this token, and all earlier writes, are durable. A repeated or unknown token is ignored.
    public mutating func persisted(_ token: PersistToken) {
        guard violation == nil, let last = writes.finish(token) else { return }
        stable = max(stable, last)
        if role == .leader {
            advanceLeaderCommit()
        } else if role == .candidate, !hardStateDirty, writes.durableSequence >= hardStateSequence {
            castOwnBallot()
        }
    }

    /// The last entry to apply. Unless `appliesBeforeSync` is set, the state never runs ahead of the journal from which it is rebuilt.
    private var applicable: LogIndex { appliesBeforeSync ? commit : min(commit, stable) }

    private var hasUnjournaled: Bool { hardStateDirty || installed.isPresent || handedToJournal < log.last.index }

    private mutating func takeWrite(into ready: inout Ready) {
        guard hasUnjournaled || (!boundMessages.isEmpty && !writes.isEmpty) else {
            // Everything that these messages depend on is already durable.
            return boundMessages.move(to: &ready.messages, keepsBuffer: !isQuiescent)
        }
        let last = log.last.index
        ready.token = writes.begin(last: last)
        ready.installed = installed.value
        installed = .missing
        if hardStateDirty {
            hardStateDirty = false
            hardStateSequence = writes.sequence
            ready.hardState = hardState
        }
        log.copy(from: handedToJournal.next, through: last, into: &ready.entries)
        handedToJournal = last
        boundMessages.move(to: &ready.messagesAfterPersist, keepsBuffer: !isQuiescent)
    }
}

extension [RaftMessage] {
    /// Moves all messages. With `keepsBuffer`, a small array keeps its capacity for reuse.
    fileprivate mutating func move(to other: inout [RaftMessage], keepsBuffer: Bool) {
        if isEmpty { return }
        other.append(contentsOf: self)
        removeAll(keepingCapacity: keepsBuffer && capacity <= 4)
    }
}

extension RaftMessage {
    fileprivate var isElection: Bool {
        switch kind {
        case .vote, .voteResponse: true
        default: false
        }
    }
}
