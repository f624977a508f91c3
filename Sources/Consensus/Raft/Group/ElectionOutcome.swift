import Environment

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
