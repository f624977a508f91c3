import Environment

/// Role transitions.
extension RaftGroup {
    mutating func restartElectionTimer() {
        electionElapsed = 0
        let ticks = Int32(clamping: max(1, limits.electionTicks))
        electionTimeout =
            promptCampaigns > 0 ? 1 + Int32.random(in: 0...1, using: &random) : ticks + Int32.random(in: 0..<ticks, using: &random)
    }

    /// Becomes a follower in `term`, which must not be below the current term. `leader` is nil if it is unknown.
    mutating func becomeFollower(_ term: Term, leader: VoterID?) {
        invariant(term >= self.term, "a member's term must never decrease")
        if term != self.term {
            self.term = term
            vote = nil
            hardStateDirty = true
        }
        if role == .leader { resign() }
        role = .follower
        self.leader = leader
        // Without a leader, nothing would wake a sleeping follower.
        if leader == nil { isQuiescent = false }
        ballots = []
        if leader != nil { promptCampaigns = 0 }
        restartElectionTimer()
    }

    /// Steps down without waiting for the quorum check. The host calls this when it knows that a majority is down.
    public mutating func abdicate() {
        guard role == .leader else { return }
        isQuiescent = false
        becomeFollower(term, leader: nil)
    }

    /// Fails the pending reads and clears the leader state.
    private mutating func resign() {
        for read in leading.reads { reads.append(ReadResult(token: read.token, index: nil)) }
        leading = Leading()
    }

    /// Starts a pre-vote. Neither the term nor the vote changes, so a partitioned member cannot depose the leader when it reconnects.
    mutating func becomePreCandidate() {
        role = .preCandidate
        leader = nil
        ballots = [Ballot(voter: id, isGranted: true)]
        restartElectionTimer()
        for voter in otherVoters() { send(to: voter, term: term.next, .preVote(last: log.last)) }
        decideElection()
    }

    /// Campaigns in the next term. The vote requests are sent once the term, our vote and the entire log are durable. Otherwise this member
    /// could restart in the same term with a shorter log, and win with votes that were granted for the longer one.
    mutating func becomeCandidate(transfer: Bool = false) {
        invariant(role != .leader, "a leader must step down before it campaigns")
        role = .candidate
        term = term.next
        vote = id
        hardStateDirty = true
        leader = nil
        ballots = []
        restartElectionTimer()
        let last = log.last
        for voter in otherVoters() { sendBound(to: voter, .vote(last: last, transfer: transfer)) }
    }

    /// Counts this member's own vote. Like any other vote, it must be durable first.
    mutating func castOwnBallot() {
        guard role == .candidate, !ballots.contains(where: { $0.voter == id }) else { return }
        ballots.append(Ballot(voter: id, isGranted: true))
        decideElection()
    }

    mutating func decideElection() {
        switch ElectionOutcome(ballots, membership.current) {
        case .open: break
        case .lost: becomeFollower(term, leader: nil)
        case .won:
            if role == .preCandidate { becomeCandidate() } else { becomeLeader() }
        }
    }

    private mutating func becomeLeader() {
        invariant(role == .candidate, "only a candidate may become the leader")
        role = .leader
        leader = id
        ballots = []
        promptCampaigns = 0
        electionElapsed = 0
        isQuiescent = false
        leading = Leading()
        leading.termStart = log.last.index.next
        leading.uncommittedBytes = log.cost(from: commit.next, through: log.last.index)
        updateProgress()
        // The empty entry lets the leader commit entries of older terms (Raft §5.4.2) and learn the commit index (§8).
        appendOwn(.empty, Self.noPayload)
    }

    func otherVoters() -> [VoterID] {
        let configuration = membership.current
        return (configuration.voters + configuration.outgoing.filter { !configuration.voters.contains($0) }).filter { $0 != id }
    }
}
