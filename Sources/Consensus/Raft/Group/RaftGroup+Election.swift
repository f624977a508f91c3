public import Environment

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

/// Timeouts, counted in the host's ticks.
extension RaftGroup {
    /// Advances time by one tick, about 50 ms. Not needed while ``needsTicks`` is false.
    /// - Parameter sparesHeartbeats: a leader whose members have its whole log sends only three heartbeats per election timeout.
    /// - Parameter slack: the ticks that two round trips take. Elections and transfers get that much longer before they are given up.
    /// - Parameter patience: further ticks for which a leader and its followers wait for each other. It delays no election that has begun.
    public mutating func tick(sparesHeartbeats: Bool = false, slack: Int32 = 0, patience: Int32 = 0) {
        guard needsTicks else { return }
        if role == .leader { return tickLeader(sparesHeartbeats, slack: slack, patience: patience) }
        electionElapsed += 1
        let timeout = electionTimeout + slack + (leader == nil ? 0 : patience)
        if electionElapsed >= timeout + (defersToOthers ? Int32(clamping: 4 * limits.electionTicks) : 0) {
            if mayCampaign { return startCampaign() }
            leader = nil
            restartElectionTimer()
            askForLeader()
        }
    }

    mutating func restartElectionTimer() {
        electionElapsed = 0
        let ticks = Int32(clamping: max(1, limits.electionTicks))
        electionTimeout =
            promptCampaigns > 0 ? 1 + Int32.random(in: 0...1, using: &random) : ticks + Int32.random(in: 0..<ticks, using: &random)
    }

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

    /// Lets a member that may not campaign wake a quiescent leader whose last message was lost. The pre-vote carries our current term, so
    /// no voter grants it.
    mutating func askForLeader() {
        for voter in otherVoters() { send(to: voter, .preVote(last: log.last)) }
    }
}

/// Votes and campaigns.
extension RaftGroup {
    /// Starts a pre-vote. Neither the term nor the vote changes, so a partitioned member cannot depose the leader when it reconnects.
    mutating func becomePreCandidate() {
        role = .preCandidate
        leader = nil
        ballots = [Ballot(voter: id, isGranted: true)]
        restartElectionTimer()
        for voter in otherVoters() { send(to: voter, term: term.next, .preVote(last: log.last)) }
        decideElection()
    }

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

    /// Another member led within the minimum election timeout, so the candidate is probably partitioned (Raft §6, thesis §4.2.3).
    private func hasLease(against member: VoterID) -> Bool { leader != nil && leader != member && electionElapsed < limits.electionTicks }

    /// Grants a pre-vote that was rejected because of the lease: the candidate noticed the leader's failure first, and need not retry.
    private mutating func grantBelated() {
        guard let asked = belated.value else { return }
        belated = .missing
        guard asked.term > term, asked.last.isAtLeastAsUpToDate(as: votingPosition) else { return }
        send(to: asked.candidate, term: asked.term, .preVoteResponse(granted: true))
    }
}

/// A pre-vote request that was rejected while the leader's lease was valid. It is kept in case the leader turns out to be down.
struct HeldVote: Sendable {
    var candidate: VoterID
    var term: Term
    var last: LogPosition
}

extension RaftGroup {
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

    func otherVoters() -> [VoterID] {
        let configuration = membership.current
        return (configuration.voters + configuration.outgoing.filter { !configuration.voters.contains($0) }).filter { $0 != id }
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
}

extension RaftGroup {
    /// Counts this member's own vote. Like any other vote, it must be durable first.
    mutating func castOwnBallot() {
        guard role == .candidate, !ballots.contains(where: { $0.voter == id }) else { return }
        ballots.append(Ballot(voter: id, isGranted: true))
        decideElection()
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

/// Role transitions.
extension RaftGroup {
    private mutating func tickLeader(_ sparesHeartbeats: Bool, slack: Int32, patience: Int32) {
        electionElapsed += 1
        if electionElapsed >= limits.electionTicks, electionElapsed - patience >= limits.electionTicks || quorumValue(.activity) == 1 {
            electionElapsed = 0
            guard hearsQuorum() else { return becomeFollower(term, leader: nil) }
        }
        if leading.transferTarget != nil {
            leading.transferElapsed += 1
            // The transfer timed out: accept proposals again.
            if leading.transferElapsed - slack >= Int32(clamping: limits.electionTicks) { leading.transferTarget = nil }
        }
        for i in leading.progress.indices where leading.progress[i].state == .snapshot {
            leading.progress[i].offerElapsed += 1
            if leading.progress[i].offerElapsed >= Int32(clamping: limits.electionTicks) {
                // The offer or its response may be lost: probe again.
                leading.progress[i].becomeProbe()
                leading.wantsFlush = true
            }
        }
        if leading.tickHeartbeat(limits, last: log.last.index, spares: sparesHeartbeats) { broadcastHeartbeat() }
    }

    /// Check-quorum (thesis §6.2): a leader steps down if no majority responds within an election timeout, so that clients go elsewhere.
    private mutating func hearsQuorum() -> Bool {
        let hears = quorumValue(.activity)
        for i in leading.progress.indices { leading.progress[i].isActive = false }
        return hears == 1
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

    /// Fails the pending reads and clears the leader state.
    private mutating func resign() {
        for read in leading.reads { reads.append(ReadResult(token: read.token, index: nil)) }
        leading = Leading()
    }
}

/// Leadership transfer (thesis §3.10).
extension RaftGroup {
    /// Rejects proposals, brings the target up to date and tells it to campaign. Proposals resume if the target has not taken over within
    /// an election timeout. A transfer to this member itself cancels the transfer in progress.
    public mutating func transferLeadership(to target: VoterID) throws(TransferError) {
        guard role == .leader, violation == nil else { throw .notLeader(hint: leader) }
        if target == id {
            leading.transferTarget = nil
            return
        }
        if let current = leading.transferTarget, current != target { throw .transferring(to: current) }
        guard membership.current.voters.contains(target) else { throw .notVoter }
        wakeIfAsleep()
        leading.transferTarget = target
        leading.transferElapsed = 0
        leading.wantsFlush = true
        continueTransfer(target)
    }

    /// Sends `timeoutNow` if `member` is the transfer's target and has caught up.
    mutating func continueTransfer(_ member: VoterID) {
        guard leading.transferTarget == member, let i = leading.progressIndex(member) else { return }
        if leading.progress[i].match == log.last.index { send(to: member, .timeoutNow) }
    }

    /// Accepts a leadership transfer. The leader has agreed to it, so the pre-vote is skipped and voters ignore the lease.
    mutating func receiveTimeoutNow() {
        guard role != .leader, mayCampaign, !defersToOthers else { return }
        isQuiescent = false
        becomeCandidate(transfer: true)
    }

    /// Has the leader campaign again, in a term above both `floor` and its own. Voters ignore its lease, as in a transfer.
    /// - Returns: false if this member does not lead, or may not campaign. Nothing has changed then.
    public mutating func renewLeadership(after floor: Term) -> Bool {
        guard violation == nil, role == .leader, mayCampaign, floor < .limit else { return false }
        becomeFollower(max(term, floor), leader: nil)
        becomeCandidate(transfer: true)
        return true
    }
}

/// Rules for a member that joins an existing group (``Recovered/isNewcomer``).
///
/// The member may have been removed earlier, and have forgotten its vote. Older configurations in the log still count on that vote, and so
/// does a member that has been partitioned since. So the newcomer first needs every entry that was committed at its first append, which
/// includes its earlier removal. Until then it does not campaign, and it rejects candidates that lack any of those entries.
extension RaftGroup {
    /// The voting position before the first append. No candidate's log reaches it.
    static let unheard = LogPosition(index: .limit, term: .limit)

    /// A candidate's log must be at least this up to date to get this member's vote (Raft §5.4.1).
    var votingPosition: LogPosition { arrival.value ?? log.last }

    /// Records the commit index of the first append as the position that the newcomer must reach.
    mutating func noteArrival(_ append: Append) {
        guard arrival.value == Self.unheard else { return }
        arrival = Rare(LogPosition(index: append.commit, term: term))
    }

    /// Lifts the restrictions once the log has reached that position.
    mutating func endArrival() {
        if let place = arrival.value, log.last.isAtLeastAsUpToDate(as: place) { arrival = .missing }
    }
}
