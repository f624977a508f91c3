public import Environment

/// The state that a member must persist before acting on it (Raft §5.2): its term, and its vote in that term.
///
/// It excludes the commit index, which is learnt again after a restart. A host may journal that as a hint (``Recovered/commit``).
public struct HardState: Hashable, Sendable {
    public var term: Term
    public var vote: VoterID?

    public init(term: Term, vote: VoterID?) {
        self.term = term
        self.vote = vote
    }

    public static let initial = HardState(term: .zero, vote: nil)
}
