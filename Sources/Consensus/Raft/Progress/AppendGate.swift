public import Environment

/// The host's flow control across Raft groups. It must not access the group that calls it.
public protocol AppendGate: AnyObject {
    /// Whether one more append with entries may go to the member. After a refusal the host must call ``RaftGroup/resumeAppends()``.
    func admitsEntries(to member: VoterID) -> Bool

    func noteSent(bytes: Int, to member: VoterID)
}
