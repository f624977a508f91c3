import Environment

/// The entry point for incoming messages.
extension RaftGroup {
    /// Handles a message. No input can cause a trap: a misaddressed or malformed message is dropped.
    /// - Parameter resends: false if the sender cannot store entries now. Its heartbeat response then shows only that it is alive.
    /// - Parameter isEager: the sender uses entries before it can acknowledge them. Each heartbeat response then gets it another append.
    public mutating func step(_ message: RaftMessage, resends: Bool = true, isEager: Bool = false) {
        guard violation == nil, message.to == id, message.from != id, message.term < .limit else { return }
        if leaseRefuses(message) { return }
        switch message.kind {
        case .preVote(let last):
            return receivePreVote(message, last: last)
        case .preVoteResponse(true):
            // A grant carries the term of the planned campaign. Ignore grants from earlier pre-votes.
            if role == .preCandidate && message.term == term.next { receiveBallot(from: message.from, granted: true) }
            return
        default: break
        }
        if message.term < term { return refuseOldTerm(message) }
        if message.term > term { becomeFollower(message.term, leader: nil) }
        stepInTerm(message, resends: resends, isEager: isEager)
    }

    private mutating func stepInTerm(_ message: RaftMessage, resends: Bool, isEager: Bool) {
        switch message.kind {
        case .preVote: break
        case .preVoteResponse(let granted):
            if role == .preCandidate && !granted { receiveBallot(from: message.from, granted: false) }
        case .vote(let last, _):
            wakeFollower()
            receiveVote(message, last: last)
        case .voteResponse(let granted):
            if role == .candidate { receiveBallot(from: message.from, granted: granted) }
        case .append(let append):
            guard append.isWellFormed(term: message.term), follow(message.from) else { return }
            // An append that tells nothing new may have been overtaken by the heartbeat that put this member to sleep.
            if !append.entries.isEmpty || append.previous.index > commit { isQuiescent = false }
            receiveAppend(append, from: message.from)
        case .heartbeat(let heartbeat):
            guard follow(message.from) else { return }
            receiveHeartbeat(heartbeat, from: message.from)
        case .snapshotOffer(let mark):
            guard mark.index < .limit, mark.term <= message.term, follow(message.from) else { return }
            isQuiescent = false
            receiveOffer(mark, from: message.from)
        case .appendResponse(let response):
            if role == .leader { receiveAppendResponse(response, from: message.from) }
        case .heartbeatResponse(let readRound):
            if role == .leader { receiveHeartbeatResponse(readRound, from: message.from, resends: resends, isEager: isEager) }
        case .snapshotResponse(let progress):
            if role == .leader { receiveSnapshotResponse(progress, from: message.from) }
        case .timeoutNow:
            receiveTimeoutNow()
        }
    }

    /// Accepts the sender of an append, heartbeat or snapshot offer in the current term as the leader.
    /// - Returns: false if the term already has a different leader. That is a safety violation, and the group halts.
    private mutating func follow(_ sender: VoterID) -> Bool {
        if let leader, leader != sender {
            violation = .twoLeaders(term, leader, sender)
            return false
        }
        if role != .follower || leader == nil {
            becomeFollower(term, leader: sender)
        } else {
            electionElapsed = 0
        }
        return true
    }

    /// Sends our term to a leader or candidate of an older term. Otherwise a member that returns with a higher term would be stuck: it
    /// cannot follow the leader's lower term, and cannot win while the others hear from that leader.
    private mutating func refuseOldTerm(_ message: RaftMessage) {
        switch message.kind {
        case .append, .heartbeat, .snapshotOffer:
            send(to: message.from, .appendResponse(.rejected(previous: .zero, hint: .zero)))
        case .vote:
            send(to: message.from, .voteResponse(granted: false))
        default: break
        }
    }

    private mutating func wakeFollower() {
        if role == .follower { isQuiescent = false }
    }

    // MARK: Sending

    mutating func send(to receiver: VoterID, term: Term? = nil, _ kind: RaftMessage.Kind) {
        messages.append(RaftMessage(from: id, to: receiver, term: term ?? self.term, kind: kind))
    }

    /// Queues a message that is sent only after the current hard state and log are durable.
    mutating func sendBound(to receiver: VoterID, _ kind: RaftMessage.Kind) {
        boundMessages.append(RaftMessage(from: id, to: receiver, term: term, kind: kind))
    }
}
