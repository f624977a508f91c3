import Environment

/// Votes and campaigns.
extension RaftGroup {
    /// Starts a campaign, unless this member is the leader or may not campaign.
    /// - Parameter prompt: the host expects this member to win (the leader's node is down and this one is first in line). A lost or
    ///   unanswered round is retried after one or two ticks instead of an election timeout, for up to three rounds.
    public mutating func campaign(prompt: Bool = false) {
        guard violation == nil, role != .leader, mayCampaign else { return }
        isQuiescent = false
        guard !defersToOthers else { return }
        if prompt { promptCampaigns = 3 }
        startCampaign()
    }

    /// Call when the leader's node is down. Drops its lease, so that this member can vote for another, and resumes election timeouts.
    /// - Parameter campaignAfter: ticks after which this member starts a prompt campaign if there is still no leader. With nil, the current
    ///   election timeout keeps running.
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

    /// True for a voter, and for one whose removal is uncommitted: its log may be the only one that can win (thesis §4.2.2). Such a member
    /// leads without counting itself, commits its removal and steps down.
    var mayCampaign: Bool {
        if isInstalling || abstains || arrival.isPresent { return false }
        if membership.current.isVoter(id) { return true }
        return configurationIndex > commit && membership.previous?.isVoter(id) == true
    }

    mutating func startCampaign() {
        if promptCampaigns > 0 { promptCampaigns -= 1 }
        if membership.current.isSingleVoter(id) { becomeCandidate() } else { becomePreCandidate() }
    }

    /// Another member led within the minimum election timeout, so the candidate is probably partitioned (Raft §6, thesis §4.2.3).
    private func hasLease(against member: VoterID) -> Bool { leader != nil && leader != member && electionElapsed < limits.electionTicks }

    mutating func receivePreVote(_ message: RaftMessage, last: LogPosition) {
        // The sender has lost contact with the leader. A removed member may keep sending pre-votes, and must not wake the group.
        if isQuiescent && membership.current.isMember(message.from) { wake() }
        let isLeased = hasLease(against: message.from)
        let grant = message.term > term && !isLeased && last.isAtLeastAsUpToDate(as: votingPosition)
        belated = message.term > term && isLeased ? Rare(HeldVote(candidate: message.from, term: message.term, last: last)) : .missing
        // A rejection carries our term, so that a stale candidate learns it.
        send(to: message.from, term: grant ? message.term : term, .preVoteResponse(granted: grant))
        guard !defersToOthers else { return }
        // The sender was first in line, but its log is behind ours. Campaign now instead of waiting for our turn.
        if promptCampaigns > 0, role == .follower, leader == nil, mayCampaign, !last.isAtLeastAsUpToDate(as: log.last) { startCampaign() }
    }

    /// Lets a member that may not campaign wake a quiescent leader whose last message was lost. The pre-vote carries our current term, so
    /// no voter grants it.
    mutating func askForLeader() {
        for voter in otherVoters() { send(to: voter, .preVote(last: log.last)) }
    }

    /// Grants a pre-vote that was rejected because of the lease: the candidate noticed the leader's failure first, and need not retry.
    private mutating func grantBelated() {
        guard let asked = belated.value else { return }
        belated = .missing
        guard asked.term > term, asked.last.isAtLeastAsUpToDate(as: votingPosition) else { return }
        send(to: asked.candidate, term: asked.term, .preVoteResponse(granted: true))
    }

    /// - Returns: whether to ignore the message, including its term.
    func leaseRefuses(_ message: RaftMessage) -> Bool {
        guard case .vote(_, let transfer) = message.kind, message.term > term else { return false }
        return !transfer && hasLease(against: message.from)
    }

    /// The caller has already adopted the message's term.
    mutating func receiveVote(_ message: RaftMessage, last: LogPosition) {
        let isFree = vote == message.from || (vote == nil && leader == nil)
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
            // Only a pre-vote can change, and only from rejected to granted.
            guard role == .preCandidate, granted, !ballots[known].isGranted else { return }
            ballots[known].isGranted = true
        } else {
            ballots.append(Ballot(voter: voter, isGranted: granted))
        }
        decideElection()
    }

    /// Accepts a leadership transfer. The leader has agreed to it, so the pre-vote is skipped and voters ignore the lease.
    mutating func receiveTimeoutNow() {
        guard role != .leader, mayCampaign, !defersToOthers else { return }
        isQuiescent = false
        becomeCandidate(transfer: true)
    }
}

/// A pre-vote request that was rejected while the leader's lease was valid. It is kept in case the leader turns out to be down.
struct HeldVote: Sendable {
    var candidate: VoterID
    var term: Term
    var last: LogPosition
}
