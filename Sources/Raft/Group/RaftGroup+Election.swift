import Environment

/// Votes and campaigns.
extension RaftGroup {
    /// Campaigns now, unless this member leads or has no vote.
    /// - Parameter prompt: the host has reason to think that it will win (the leader's node is gone and this one is first in line): a round lost or
    ///   not answered is repeated after a tick or two instead of an election timeout, three times.
    public mutating func campaign(prompt: Bool = false) {
        guard violation == nil, role != .leader, mayCampaign else { return }
        isQuiescent = false
        guard !defersToOthers else { return }
        if prompt { promptCampaigns = 3 }
        startCampaign()
    }

    /// The leader's node is known to be gone: its lease no longer keeps this member from voting for another, and election timeouts run.
    /// - Parameter campaignAfter: ticks after which this member campaigns promptly if nobody else has won by then; nil leaves it the rest of its
    ///   election timeout.
    public mutating func forgetLeader(campaignAfter ticks: Int? = nil) {
        guard violation == nil, role == .follower else { return }
        leader = nil
        isQuiescent = false
        grantBelated()
        guard let ticks else { return }
        promptCampaigns = 3
        electionElapsed = 0
        electionTimeout = Int32(clamping: max(1, ticks))
    }

    /// A voter, or one that is being removed: until that is committed, its log may be the only one that can win (thesis §4.2.2). It then leads
    /// without counting itself, commits its removal and goes.
    var mayCampaign: Bool {
        if isInstalling || arrival.isPresent { return false }
        if membership.current.isVoter(id) { return true }
        return configurationIndex > commit && membership.previous?.isVoter(id) == true
    }

    mutating func startCampaign() {
        if promptCampaigns > 0 { promptCampaigns -= 1 }
        if membership.current.isSingleVoter(id) { becomeCandidate() } else { becomePreCandidate() }
    }

    /// A leader was heard of within the shortest election timeout: a candidate is then more likely cut off than right (Raft §6, thesis §4.2.3).
    private var hasLeaderLease: Bool { leader != nil && electionElapsed < Int32(clamping: limits.electionTicks) }

    mutating func receivePreVote(_ message: RaftMessage, last: LogPosition) {
        // A member does not hear its leader. (Who was removed may ask for ever; it wakes nobody.)
        if isQuiescent && membership.current.isMember(message.from) { wake() }
        let grant = message.term > term && !hasLeaderLease && last.isAtLeastAsUpToDate(as: votingPosition)
        belated =
            !grant && message.term > term && hasLeaderLease
            ? Rare(Belated(candidate: message.from, term: message.term, last: last)) : .missing
        // A refusal carries our term, so that a candidate left behind learns it.
        send(to: message.from, term: grant ? message.term : term, .preVoteResponse(granted: grant))
        guard !defersToOthers else { return }
        // It was first in line, and lacks something: the next need not wait for its turn.
        if promptCampaigns > 0, role == .follower, leader == nil, mayCampaign, !last.isAtLeastAsUpToDate(as: log.last) { startCampaign() }
    }

    /// Lets a leader know that this member, which may not campaign, does not hear of it: it may sleep, and its last message was lost. In our own term nobody
    /// grants a vote.
    mutating func askForLeader() {
        for voter in otherVoters() { send(to: voter, .preVote(last: log.last)) }
    }

    /// A candidate that was refused only for our leader's sake had heard of its loss before us: it need not ask again.
    private mutating func grantBelated() {
        guard let asked = belated.value else { return }
        belated = .missing
        guard asked.term > term, asked.last.isAtLeastAsUpToDate(as: votingPosition) else { return }
        send(to: asked.candidate, term: asked.term, .preVoteResponse(granted: true))
    }

    /// - Returns: whether the message is to be ignored altogether, its term included.
    func leaseRefuses(_ message: RaftMessage) -> Bool {
        guard case .vote(_, let transfer) = message.kind, message.term > term else { return false }
        return hasLeaderLease && !transfer
    }

    /// Our term is the message's by now.
    mutating func receiveVote(_ message: RaftMessage, last: LogPosition) {
        let isFree = vote == message.from || (vote == nil && leader == nil) || (mutant == .doubleVote && role != .leader)
        guard isFree, last.isAtLeastAsUpToDate(as: votingPosition) else {
            send(to: message.from, .voteResponse(granted: false))
            return
        }
        if vote != message.from {
            vote = message.from
            hardStateDirty = true
        }
        restartElectionTimer()
        sendBound(to: message.from, .voteResponse(granted: true))
    }

    mutating func receiveBallot(from voter: VoterID, granted: Bool) {
        if let known = ballots.firstIndex(where: { $0.voter == voter }) {
            // Only a pre-vote can change, and only to yes.
            guard role == .preCandidate, granted, !ballots[known].isGranted else { return }
            ballots[known].isGranted = true
        } else {
            ballots.append(Ballot(voter: voter, isGranted: granted))
        }
        decideElection()
    }

    /// The leader hands over to us: no pre-vote, since it agrees, and no lease, since it has ended it.
    mutating func receiveTimeoutNow() {
        guard role != .leader, mayCampaign, !defersToOthers else { return }
        isQuiescent = false
        becomeCandidate(transfer: true)
    }
}
