public import Environment
public import Raft

// A replica's part in continuing without the other of two voters. The README has the safety argument, under "Two replicas".

/// The controller's permission for one of two voters to continue alone. It expires when that voter reaches `term` in any way.
public struct LoneVoterGrant: Hashable, Sendable {
    public var voter: VoterID
    /// The term of the entry that leaves the other voter out.
    public var term: Term

    public init(voter: VoterID, term: Term) {
        self.voter = voter
        self.term = term
    }
}

extension Replica {
    /// See ``RaftGroup/partner``. Nil also while this replica could not lead.
    public var partner: VoterID? { halt == nil && fetch == nil && !awaitsInstalled ? peek { $0.partner } : nil }

    /// The term of the log's last entry.
    public var lastTerm: Term { peek { $0.last.term } }

    /// Whether the partner keeps the group from committing. A wrong answer costs redundancy for a moment, and no entry.
    public func isBlocked(by partner: VoterID, at now: Instant) -> Bool {
        guard core.presence.isHere(partner.node) else { return true }
        guard !core.cannotStore(on: node) else { return false }
        if core.cannotStore(on: partner.node) { return true }
        // The partner's node runs, but its replica may be offline or in quarantine.
        if let leaderlessSince { return now - leaderlessSince >= PeerTiming.electionMax }
        return peek { $0.replica(partner) }.map { lagTime(of: $0) >= core.limits.raft.lagTimeMax } ?? false
    }

    /// Makes the partner a learner, if the grant is this replica's and has not expired. Steering promotes it when it has caught up.
    /// - Returns: whether it has done so.
    public func continueAlone(with grant: LoneVoterGrant) -> Bool {
        guard grant.voter == core.voter, partner != nil, raft.continueAlone(in: grant.term) else { return false }
        core.markDirty(self)
        return true
    }
}

extension ReplicationCore {
    /// Whether the node's disk hangs or is full.
    func cannotStore(on node: NodeID) -> Bool { slowDisks.stalled.contains(node) || ranking.sick[node] == .cannotWrite }
}
