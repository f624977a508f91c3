public import Environment

public enum Role: UInt8, Sendable {
    case follower
    /// Runs a pre-vote, which changes no member's term.
    case preCandidate
    case candidate
    case leader
}

/// One member's view of the leadership.
public struct Leadership: Hashable, Sendable {
    public var term: Term
    public var role: Role
    /// Nil while not known.
    public var leader: VoterID?

    public init(term: Term, role: Role, leader: VoterID?) {
        self.term = term
        self.role = role
        self.leader = leader
    }
}
