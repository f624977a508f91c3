import Environment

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
}
