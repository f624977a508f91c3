public import Environment

// How a Raft group elects its leader (Raft §5.2). The leader of a coordinator shard is the coordinator of its consumer groups, and the
// leader of the metadata group is the controller, so this is their election too. "Raft" is Ongaro and Ousterhout's paper, and "thesis" is
// Ongaro's dissertation.
//
// A group needs a new leader soon after the old one fails, but a member that is merely cut off must not disturb a leader that works. An
// election has four steps, and this file follows them:
//
// 1. A follower starts a campaign. Usually its host has seen the leader's node fail, and calls `forgetLeader` and `campaign`. The
//    randomised election timeout in `tick` covers all other cases.
// 2. It asks for pre-votes, which change nobody's term. A voter rejects the request if its own log is more up to date, or if it has heard
//    from a leader within the election timeout. That period is the leader's *lease*. It only prevents elections: no read relies on it.
// 3. With a majority of pre-votes, the member increments its term, votes for itself and requests votes.
// 4. With a majority of votes, it becomes the leader and appends an empty entry. It may serve requests once that entry is committed.
//
// The file ends with how a leader steps down or transfers its leadership, and with the limits on a member that has just joined.
//
// Invariants:
// - A member's term never decreases.
// - A member votes at most once in a term, and its vote is durable before anybody counts it. So a term has at most one leader.
// - A member votes only for a log that is at least as up to date as its own. So a leader has every committed entry (Raft §5.4.1).
// - A member does not campaign or lead while it installs a snapshot.

/// A member's role in its current term.
public enum Role: UInt8, Sendable {
    case follower
    /// Runs a pre-vote, which changes no member's term.
    case preCandidate
    case candidate
    case leader
}

/// One member's view of the leadership.
public struct Leadership: Hashable, Sendable {
    public var term: Term
    public var role: Role
    /// Nil while not known.
    public var leader: VoterID?

    public init(term: Term, role: Role, leader: VoterID?) {
        self.term = term
        self.role = role
        self.leader = leader
    }
}

// MARK: - 1. Starting a campaign

extension RaftGroup {
    /// Advances time by one tick, about 50 ms. Not needed while ``needsTicks`` is false.
    /// - Parameter sparesHeartbeats: if all members have the leader's whole log, it sends only three heartbeats per election timeout.
    /// - Parameter slack: the ticks that two network round trips take. The timeouts of elections and transfers grow by that much.
    /// - Parameter patience: extra ticks before a follower gives up on its leader, or a leader on its quorum. The host grants them after a
    ///   stall or a false alarm. They do not delay an election that has begun.
    public mutating func tick(sparesHeartbeats: Bool = false, slack: Int32 = 0, patience: Int32 = 0) {
        guard needsTicks else { return }
        if role == .leader { return tickLeader(sparesHeartbeats, slack: slack, patience: patience) }
        electionElapsed += 1
        let timeout = electionTimeout + slack + (leader == nil ? 0 : patience)
        // A member that should not lead gives the others four more election timeouts.
        if electionElapsed >= timeout + (defersToOthers ? Int32(clamping: 4 * limits.electionTicks) : 0) {
            if mayCampaign { return startCampaign() }
            leader = nil
            restartElectionTimer()
            wakeLeader()
        }
    }

    /// Draws a new random timeout, so that members rarely campaign at the same time and split the vote.
    mutating func restartElectionTimer() {
        electionElapsed = 0
        let ticks = Int32(clamping: max(1, limits.electionTicks))
        electionTimeout =
            promptCampaignsLeft > 0 ? 1 + Int32.random(in: 0...1, using: &random) : ticks + Int32.random(in: 0..<ticks, using: &random)
    }

    /// Starts a campaign, unless this member is the leader or may not campaign.
    /// - Parameter prompt: the host expects this member to win (the leader's node is down and this one is first in line). A lost or
    ///   unanswered round is retried after one or two ticks instead of an election timeout, for up to three rounds.
    public mutating func campaign(prompt: Bool = false) {
        guard violation == nil, role != .leader, mayCampaign else { return }
        isQuiescent = false
        guard !defersToOthers else { return }
        if prompt { promptCampaignsLeft = 3 }
        startCampaign()
    }

    /// Call when the leader's node is down. Drops its lease, so that this member can vote for another, and resumes election timeouts.
    /// - Parameter campaignAfter: ticks after which this member starts a prompt campaign if there is still no leader. With nil, the current
    ///   election timeout keeps running.
    public mutating func forgetLeader(campaignAfter ticks: Int? = nil) {
        guard violation == nil, role == .follower else { return }
        leader = nil
        isQuiescent = false
        grantRejectedPreVote()
        guard let ticks else { return }
        promptCampaignsLeft = 3
        electionElapsed = 0
        electionTimeout = Int32(clamping: max(1, ticks))
    }

    /// True for a voter, and for one whose removal is uncommitted: its log may be the only one that can win (thesis §4.2.2). Such a member
    /// leads without counting itself, commits its removal and steps down.
    var mayCampaign: Bool {
        if isInstalling || neverCampaigns || catchUpTarget.isPresent { return false }
        if membership.current.isVoter(id) { return true }
        return configurationIndex > commit && membership.previous?.isVoter(id) == true
    }

    /// A sole voter has nobody to ask, and skips the pre-vote.
    mutating func startCampaign() {
        if promptCampaignsLeft > 0 { promptCampaignsLeft -= 1 }
        if membership.current.isSingleVoter(id) { becomeCandidate() } else { becomePreCandidate() }
    }

    /// Sends a pre-vote request only to wake the leader, which may have gone to sleep without this member hearing of it. For a member that
    /// may not campaign. The request carries the current term instead of the next, so no voter grants it.
    mutating func wakeLeader() {
        for voter in otherVoters() { send(to: voter, .preVote(last: log.last)) }
    }
}

// MARK: - 2. The pre-vote

extension RaftGroup {
    /// Starts a pre-vote. Neither the term nor the vote changes, so a partitioned member cannot depose the leader when it reconnects.
    mutating func becomePreCandidate() {
        invariant(role != .leader, "a leader must step down before it asks for pre-votes")
        role = .preCandidate
        leader = nil
        ballots = [Ballot(voter: id, isGranted: true)]
        restartElectionTimer()
        for voter in otherVoters() { send(to: voter, term: term.next, .preVote(last: log.last)) }
        decideElection()
    }

    /// Tells the sender whether this member would vote for it. The response binds nobody, so it needs no journal write.
    mutating func receivePreVote(_ message: RaftMessage, last: LogPosition) {
        // The sender has lost contact with the leader. A removed member may keep sending pre-votes, and must not wake the group.
        if isQuiescent && membership.current.isMember(message.from) { wake() }
        let isLeased = hasLease(against: message.from)
        let grant = message.term > term && !isLeased && last.isAtLeastAsUpToDate(as: votingPosition)
        rejectedPreVote =
            message.term > term && isLeased
            ? BoxedOptional(RejectedPreVote(candidate: message.from, term: message.term, last: last)) : .missing
        // A rejection carries our term, so that a stale candidate learns it.
        send(to: message.from, term: grant ? message.term : term, .preVoteResponse(granted: grant))
        guard !defersToOthers else { return }
        // The host chose the sender to campaign first, but this member has a more up-to-date log. It need not wait for its own turn.
        if promptCampaignsLeft > 0, role == .follower, leader == nil, mayCampaign, !last.isAtLeastAsUpToDate(as: log.last) {
            startCampaign()
        }
    }

    /// Whether a leader other than `member` was heard from within the minimum election timeout. If so, `member` is probably cut off from a
    /// leader that works (Raft §6, thesis §4.2.3).
    private func hasLease(against member: VoterID) -> Bool { leader != nil && leader != member && electionElapsed < limits.electionTicks }

    /// Grants a pre-vote that was rejected because of the lease: the candidate noticed the leader's failure first, and need not retry.
    private mutating func grantRejectedPreVote() {
        guard let request = rejectedPreVote.value else { return }
        rejectedPreVote = .missing
        guard request.term > term, request.last.isAtLeastAsUpToDate(as: votingPosition) else { return }
        send(to: request.candidate, term: request.term, .preVoteResponse(granted: true))
    }
}

/// A pre-vote request that was rejected while the leader's lease was valid. It is kept in case the leader turns out to be down.
struct RejectedPreVote: Sendable {
    var candidate: VoterID
    var term: Term
    var last: LogPosition
}

// MARK: - 3. The vote

extension RaftGroup {
    /// Campaigns in the next term. The vote requests are sent once the term, our vote and the entire log are durable. Otherwise this member
    /// could restart in the same term with a shorter log, and win with votes that were granted for the longer one.
    mutating func becomeCandidate(transfer: Bool = false) {
        invariant(role != .leader, "a leader must step down before it campaigns")
        invariant(!isInstalling, "a member must not campaign while it installs a snapshot")
        role = .candidate
        term = term.next
        vote = id
        hardStateDirty = true
        leader = nil
        ballots = []
        restartElectionTimer()
        let last = log.last
        for voter in otherVoters() { sendAfterPersist(to: voter, .vote(last: last, transfer: transfer)) }
    }

    /// The voters other than this member, including the outgoing voters of a joint configuration.
    func otherVoters() -> [VoterID] {
        let configuration = membership.current
        return (configuration.voters + configuration.outgoing.filter { !configuration.voters.contains($0) }).filter { $0 != id }
    }

    /// Whether the message is a vote request that arrives during the leader's lease. It is then ignored, and its term is not adopted.
    func isVoteDuringLease(_ message: RaftMessage) -> Bool {
        guard case .vote(_, let transfer) = message.kind, message.term > term else { return false }
        return !transfer && hasLease(against: message.from)
    }

    /// Grants the vote if this member has neither another vote nor a leader in this term, and the candidate's log is up to date.
    mutating func receiveVote(_ message: RaftMessage, last: LogPosition) {
        invariant(message.term == term, "a member may vote only in its current term")
        let canVote = vote == message.from || (vote == nil && leader == nil)
        guard canVote, last.isAtLeastAsUpToDate(as: votingPosition) else {
            send(to: message.from, .voteResponse(granted: false))
            return
        }
        if vote != message.from {
            vote = message.from
            hardStateDirty = true
        }
        // The candidate gets a whole election timeout. A campaign of this member would depose it just after it has won, and then fail
        // for lack of its first entry.
        promptCampaignsLeft = 0
        if role == .preCandidate { becomeFollower(term, leader: nil) } else { restartElectionTimer() }
        sendAfterPersist(to: message.from, .voteResponse(granted: true))
    }
}

// MARK: - 4. Counting the votes

extension RaftGroup {
    /// Counts this member's own vote. Like any other vote, it must be durable first.
    mutating func castOwnBallot() {
        guard role == .candidate, !ballots.contains(where: { $0.voter == id }) else { return }
        ballots.append(Ballot(voter: id, isGranted: true))
        decideElection()
    }

    /// Counts a voter's response to the current pre-vote or vote.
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

    /// Takes the next step if the responses so far decide the pre-vote or the vote.
    mutating func decideElection() {
        invariant(role == .preCandidate || role == .candidate, "only a member that campaigns may count votes")
        switch ElectionOutcome(ballots, membership.current) {
        case .open: break
        case .lost: becomeFollower(term, leader: nil)
        case .won:
            if role == .preCandidate { becomeCandidate() } else { becomeLeader() }
        }
    }

    private mutating func becomeLeader() {
        invariant(role == .candidate, "only a candidate may become the leader")
        invariant(!isInstalling, "a member must not lead while it installs a snapshot")
        role = .leader
        leader = id
        ballots = []
        promptCampaignsLeft = 0
        electionElapsed = 0
        isQuiescent = false
        leaderState = LeaderState()
        leaderState.termStart = log.last.index.next
        leaderState.uncommittedBytes = log.cost(from: commit.next, through: log.last.index)
        updateProgress()
        // The empty entry lets the leader commit entries of older terms (Raft §5.4.2) and learn the commit index (§8).
        appendAsLeader(.empty, Self.noPayload)
    }
}

/// A voter's response in the current election.
struct Ballot: Sendable {
    var voter: VoterID
    var isGranted: Bool
}

/// The result of an election according to the votes received so far.
enum ElectionOutcome {
    case won, lost, open

    init(_ ballots: [Ballot], _ configuration: Configuration) {
        self.init(ballots, among: configuration.voters)
        guard configuration.isJoint, self != .lost else { return }
        let outgoing = ElectionOutcome(ballots, among: configuration.outgoing)
        if outgoing != .won { self = outgoing }
    }

    private init(_ ballots: [Ballot], among voters: [VoterID]) {
        let quorum = voters.count / 2 + 1
        let granted = ballots.count { $0.isGranted && voters.contains($0.voter) }
        let refused = ballots.count { !$0.isGranted && voters.contains($0.voter) }
        self = granted >= quorum ? .won : voters.count - refused < quorum ? .lost : .open
    }
}

// MARK: - Staying the leader, and stepping down

extension RaftGroup {
    /// Runs the leader's timers: the quorum check, a transfer, snapshot offers and heartbeats. On a leader, `electionElapsed` counts the
    /// ticks since the last quorum check.
    private mutating func tickLeader(_ sparesHeartbeats: Bool, slack: Int32, patience: Int32) {
        electionElapsed += 1
        // `patience` postpones only a check that would fail.
        if electionElapsed >= limits.electionTicks, electionElapsed - patience >= limits.electionTicks || quorumValue(.activity) == 1 {
            electionElapsed = 0
            guard checkQuorum() else { return becomeFollower(term, leader: nil) }
        }
        if leaderState.transferTarget != nil {
            leaderState.transferElapsed += 1
            // The transfer timed out: accept proposals again.
            if leaderState.transferElapsed - slack >= Int32(clamping: limits.electionTicks) { leaderState.transferTarget = nil }
        }
        for i in leaderState.progress.indices where leaderState.progress[i].state == .snapshot {
            leaderState.progress[i].offerElapsed += 1
            if leaderState.progress[i].offerElapsed >= Int32(clamping: limits.electionTicks) {
                // The offer or its response may be lost: probe again.
                leaderState.progress[i].becomeProbe()
                leaderState.wantsFlush = true
            }
        }
        if leaderState.tickHeartbeat(limits, last: log.last.index, spares: sparesHeartbeats) { broadcastHeartbeat() }
    }

    /// Check-quorum (thesis §6.2): a leader steps down if no majority responds within an election timeout, so that clients go elsewhere.
    private mutating func checkQuorum() -> Bool {
        let isQuorumActive = quorumValue(.activity) == 1
        for i in leaderState.progress.indices { leaderState.progress[i].isActive = false }
        return isQuorumActive
    }

    /// Steps down without waiting for the quorum check. The host calls this when it knows that a majority is down.
    public mutating func abdicate() {
        guard role == .leader else { return }
        isQuiescent = false
        becomeFollower(term, leader: nil)
    }

    /// Becomes a follower in `term`, which must not be below the current term. `leader` is nil if it is unknown.
    mutating func becomeFollower(_ term: Term, leader: VoterID?) {
        invariant(term >= self.term, "a member's term must never decrease")
        invariant(leader != id, "a follower must not follow itself")
        if term != self.term {
            self.term = term
            vote = nil
            hardStateDirty = true
        }
        if role == .leader { clearLeaderState() }
        role = .follower
        self.leader = leader
        // Without a leader, nothing would wake a sleeping follower.
        if leader == nil { isQuiescent = false }
        ballots = []
        if leader != nil { promptCampaignsLeft = 0 }
        restartElectionTimer()
    }

    /// Fails the pending reads and clears the leader state.
    private mutating func clearLeaderState() {
        for read in leaderState.reads { reads.append(ReadResult(token: read.token, index: nil)) }
        leaderState = LeaderState()
    }
}

// MARK: - Leadership transfer (thesis §3.10)

extension RaftGroup {
    /// Rejects proposals, brings the target up to date and tells it to campaign. Proposals resume if the target has not taken over within
    /// an election timeout. A transfer to this member itself cancels the transfer in progress.
    public mutating func transferLeadership(to target: VoterID) throws(TransferError) {
        guard role == .leader, violation == nil else { throw .notLeader(hint: leader) }
        if target == id {
            leaderState.transferTarget = nil
            return
        }
        if let current = leaderState.transferTarget, current != target { throw .transferring(to: current) }
        guard membership.current.voters.contains(target) else { throw .notVoter }
        wakeIfAsleep()
        leaderState.transferTarget = target
        leaderState.transferElapsed = 0
        leaderState.wantsFlush = true
        continueTransfer(target)
    }

    /// Sends `timeoutNow` if `member` is the transfer's target and has caught up.
    mutating func continueTransfer(_ member: VoterID) {
        guard leaderState.transferTarget == member, let i = leaderState.progressIndex(member) else { return }
        if leaderState.progress[i].match == log.last.index { send(to: member, .timeoutNow) }
    }

    /// Accepts a leadership transfer. The leader has agreed to it, so the pre-vote is skipped and voters ignore the lease.
    mutating func receiveTimeoutNow() {
        guard role != .leader, mayCampaign, !defersToOthers else { return }
        isQuiescent = false
        becomeCandidate(transfer: true)
    }

    /// Makes the leader campaign again, in a term above both `floor` and its own. Voters ignore its lease, as in a transfer.
    /// - Returns: false if this member does not lead, or may not campaign. Nothing has changed then.
    public mutating func renewLeadership(after floor: Term) -> Bool {
        guard violation == nil, role == .leader, mayCampaign, floor < .limit else { return false }
        becomeFollower(max(term, floor), leader: nil)
        becomeCandidate(transfer: true)
        return true
    }
}

// MARK: - Newcomers

/// Rules for a member that joins an existing group (``Recovered/isNewcomer``).
///
/// The member may have been removed earlier, and have forgotten its vote. Older configurations in the log still count on that vote, and so
/// does a member that has been partitioned since. So the newcomer first needs every entry that was committed at its first append, which
/// includes its earlier removal. Until then it does not campaign, and it rejects candidates that lack any of those entries.
///
/// A restart lifts these limits from a member that has stored anything. So what it stores must never end in its former membership, where
/// it could elect itself. The leader therefore offers it a snapshot in place of those entries (`sendAppend`).
extension RaftGroup {
    /// A newcomer's target until its first append arrives. No candidate's log reaches it, so the newcomer votes for nobody.
    static let unknownCatchUpTarget = LogPosition(index: .limit, term: .limit)

    /// A candidate's log must be at least this up to date to get this member's vote (Raft §5.4.1).
    var votingPosition: LogPosition { catchUpTarget.value ?? log.last }

    /// Records the commit index of the first append as the position that the newcomer must reach.
    mutating func setCatchUpTarget(_ append: Append) {
        guard catchUpTarget.value == Self.unknownCatchUpTarget else { return }
        catchUpTarget = BoxedOptional(LogPosition(index: append.commit, term: term))
    }

    /// Lifts the restrictions once the log has reached that position.
    mutating func clearCatchUpTargetIfReached() {
        if let place = catchUpTarget.value, log.last.isAtLeastAsUpToDate(as: place) { catchUpTarget = .missing }
    }
}
