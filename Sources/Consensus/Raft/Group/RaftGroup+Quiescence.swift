import Environment

/// Quiescence. A node hosts thousands of groups, and the idle ones sleep: they neither tick nor send. The host monitors the nodes instead,
/// and wakes the affected groups when a node fails (``forgetLeader(campaignAfter:)``, ``campaign(prompt:)``).
extension RaftGroup {
    /// Whether this leader can safely stop sending heartbeats: every voter and every active learner has the entire log, all entries are
    /// committed and applied, and nothing is pending.
    public var canQuiesce: Bool {
        guard isEstablished, !isQuiescent, violation == nil, !membership.current.isJoint, leaderState.transferTarget == nil,
            leaderState.reads.isEmpty
        else { return false }
        let last = log.last.index
        guard commit == last, applied == last, durableIndex == last, writes.isEmpty, !installed.isPresent else { return false }
        return leaderState.progress.allSatisfy { progress in
            if progress.match == last { return progress.state == .replicate && progress.sentCommit == last }
            return !progress.isActive && !membership.current.isVoter(progress.id)
        }
    }

    /// Puts the leader and its followers to sleep if ``canQuiesce``. This also frees memory, even in a group of one voter. A follower that
    /// misses the message later sends a pre-vote, which only wakes the leader.
    public mutating func quiesce() {
        guard canQuiesce else { return }
        broadcastHeartbeat(quiesce: true)
        isQuiescent = true
        shrink()
    }

    /// Resumes heartbeats and election timeouts. A proposal or a read wakes a sleeping leader automatically.
    /// - Parameter sendsHeartbeat: false if an append follows, which wakes the followers too.
    public mutating func wake(sendsHeartbeat: Bool = true) {
        guard isQuiescent else { return }
        isQuiescent = false
        electionElapsed = 0
        guard role == .leader else { return }
        // No heartbeats were sent during the sleep, so silence must not fail the quorum check.
        for i in leaderState.progress.indices { leaderState.progress[i].isActive = true }
        if sendsHeartbeat { broadcastHeartbeat() }
    }

    mutating func wakeIfAsleep() {
        if isQuiescent { wake() }
    }

    /// Frees memory that an idle group does not need.
    mutating func shrink() {
        log.shrink()
        writes.shrink()
        if messages.isEmpty { messages = [] }
        if messagesAfterPersist.isEmpty { messagesAfterPersist = [] }
        if reads.isEmpty { reads = [] }
    }
}
