extension RaftGroup {
    /// Has the leader campaign again, in a term above both `floor` and its own. Voters ignore its lease, as in a transfer.
    /// - Returns: false if this member does not lead, or may not campaign. Nothing has changed then.
    public mutating func renewLeadership(after floor: Term) -> Bool {
        guard violation == nil, role == .leader, mayCampaign, floor < .limit else { return false }
        becomeFollower(max(term, floor), leader: nil)
        becomeCandidate(transfer: true)
        return true
    }
}
