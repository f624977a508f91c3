public import Environment
import NIOCore

/// Lets one of two voters continue without the other. The host must get an arbiter's grant first. Replication's README has the safety
/// argument, under "Two replicas".
extension RaftGroup {
    /// The other voter, if this member has every committed entry because it is one of exactly two voters.
    ///
    /// The two must be known to be committed. Otherwise the other one may still act on an earlier configuration, without this member.
    public var partner: VoterID? {
        let voters = membership.current.voters
        guard voters.count == 2, voters.contains(id), violation == nil, mayCampaign, membership.keepsVoters(after: commit) else {
            return nil
        }
        return voters.first { $0 != id }
    }

    /// Makes the partner a learner, in an entry of the `granted` term, and campaigns.
    /// - Returns: false if this member has no ``partner``, or has reached that term. The grant has then expired, and the arbiter may
    ///   have given the partner one.
    public mutating func continueAlone(in granted: Term) -> Bool {
        guard let partner, term < granted, granted < .limit else { return false }
        becomeFollower(granted, leader: nil)
        vote = id
        var payload = ByteBuffer()
        Configuration(voters: [id], learners: membership.current.learners + [partner]).encode(into: &payload)
        appendToLog(LogEntry(index: log.last.index.next, term: term, kind: .configuration, payload: payload))
        startCampaign()
        return true
    }
}
