public import Environment
import NIOCore

/// Membership changes.
///
/// Changing one voter takes one entry. A larger change goes through a joint configuration (Raft §6), which the leader completes
/// automatically. A configuration takes effect as soon as it is in the log. A leader starts a change only after it has committed an entry
/// of its own term, and only if the current configuration is committed and not joint.
///
/// Two voters always change through a joint configuration, so neither can miss the change. ``partner`` relies on that.
extension RaftGroup {
    /// Proposes a new set of members. Learners do not affect the quorum, so add a new member as a learner, and promote it when its
    /// ``ReplicaStatus/match`` is close to the end of the log.
    /// - Returns: the index of the change's first entry. The change is complete when ``configuration`` is not joint and ``commit`` has
    ///   reached ``configurationIndex``.
    public mutating func proposeConfiguration(voters: [VoterID], learners: [VoterID]) throws(MembershipChangeError) -> LogIndex {
        try admitChange()
        let current = membership.current
        guard !current.isJoint, configurationIndex <= commit else { throw .changeInProgress }
        guard isEstablished else { throw .termNotCommitted }
        let wanted = Configuration(voters: voters, learners: learners)
        guard !wanted.voters.isEmpty, wanted != current, wanted.members.count + current.members.count <= Configuration.membersMax else {
            throw .invalid
        }
        let isSimple = current.voterDifference(to: wanted) <= (current.voters.count == 2 ? 0 : 1)
        let first = isSimple ? wanted : Configuration(voters: wanted.voters, outgoing: current.voters, learners: wanted.learners)
        let index = appendConfiguration(first)
        leaderState.cancellableChange = index
        return index
    }

    /// Reverts a change that fails to commit, for example because the new voters are down. The old voters form the quorum again at once.
    ///
    /// Only the leader that started the change may cancel it, and only in the same term. That leader knows that the change is incomplete,
    /// so every candidate still needs a majority of the old voters. A change inherited from another leader must be completed.
    /// - Returns: the index of the entry that restores the old voters.
    public mutating func cancelConfigurationChange() throws(MembershipChangeError) -> LogIndex {
        try admitChange()
        guard let own = leaderState.cancellableChange, own == configurationIndex, own > commit, let previous = membership.previous else {
            throw .nothingToCancel
        }
        let current = membership.current
        leaderState.cancellableChange = nil
        return appendConfiguration(current.isJoint ? current.reverted : previous)
    }

    private func admitChange() throws(MembershipChangeError) {
        guard role == .leader, violation == nil else { throw .notLeader(hint: leader) }
        if let target = leaderState.transferTarget { throw .transferring(to: target) }
    }

    private mutating func appendConfiguration(_ configuration: Configuration) -> LogIndex {
        var payload = ByteBuffer()
        configuration.encode(into: &payload)
        let index = appendAsLeader(.configuration, payload)
        updateProgress()
        // A smaller quorum may commit more entries.
        advanceLeaderCommit()
        return index
    }

    /// Gives every other member a `Progress`. A removed member keeps its own until the change commits, so that it learns of its removal.
    mutating func updateProgress() {
        let members = membership.current.members
        for member in members where member != id && leaderState.progressIndex(member) == nil {
            var progress = Progress(id: member, next: log.last.index.next)
            progress.isActive = true
            leaderState.progress.append(progress)
        }
        for i in leaderState.progress.indices { leaderState.progress[i].isLeaving = !members.contains(leaderState.progress[i].id) }
        leaderState.wantsFlush = true
    }

    /// Called when the commit index advances. Leaves a committed joint configuration, or steps down if this leader is no longer a voter.
    mutating func continueMembershipChange() {
        guard commit >= configurationIndex, isEstablished else { return }
        let current = membership.current
        if current.isJoint {
            leaderState.cancellableChange = nil
            _ = appendConfiguration(current.completed)
        } else if !current.isVoter(id) {
            stepDownAfterRemoval()
        }
    }

    /// Sends the commit index, then asks the most up-to-date voter to campaign, so that the group does not wait for an election timeout.
    private mutating func stepDownAfterRemoval() {
        var outbox: [RaftMessage] = []
        flushAppends(into: &outbox)
        messages += outbox
        var best: Progress?
        for progress in leaderState.progress where membership.current.isVoter(progress.id) {
            if progress.match > best?.match ?? .zero { best = progress }
        }
        if let best { send(to: best.id, .timeoutNow) }
        becomeFollower(term, leader: nil)
    }
}
