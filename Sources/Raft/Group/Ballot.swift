import Environment

/// A pre-vote request that was rejected while the leader's lease was valid. It is kept in case the leader turns out to be down.
struct Belated: Sendable {
    var candidate: VoterID
    var term: Term
    var last: LogPosition
}

/// A voter's response in the current election.
struct Ballot: Sendable {
    var voter: VoterID
    var isGranted: Bool
}
