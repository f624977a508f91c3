public import Environment

/// What the host needs to bring back a member that has lost part of its durable state.
extension RaftGroup {
    /// Stops leading and campaigning. The member gives no vote in `term`, or in its own term if that is later: it may have voted already.
    /// - Parameter term: zero if the member's own term is the latest in which it may have voted.
    public mutating func abstain(in term: Term) {
        if case .commitBeyondLog = violation { violation = nil }
        becomeFollower(max(term, self.term), leader: nil)
        neverCampaigns = true
        vote = vote ?? id
        hardStateDirty = true
    }

    /// Whether the term, the vote and a log that is at least as up to date as `position` are durable.
    public func isDurable(through position: LogPosition) -> Bool {
        guard !hardStateDirty, writes.durableSequence >= hardStateSequence, let term = log.term(at: durableIndex) else { return false }
        return LogPosition(index: durableIndex, term: term).isAtLeastAsUpToDate(as: position)
    }

    /// Makes a leader forget what `member` has acknowledged.
    public mutating func forgetProgress(of member: VoterID) {
        guard let i = leaderState.progressIndex(member) else { return }
        leaderState.progress[i].restart(at: log.last.index.next)
        wakeIfAsleep()
    }
}
