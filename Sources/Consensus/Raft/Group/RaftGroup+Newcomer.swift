import Environment

/// Rules for a member that joins an existing group (``Recovered/isNewcomer``).
///
/// The member may have been removed earlier, and have forgotten its vote. Older configurations in the log still count on that vote, and so
/// does a member that has been partitioned since. So the newcomer first needs every entry that was committed at its first append, which
/// includes its earlier removal. Until then it does not campaign, and it rejects candidates that lack any of those entries.
extension RaftGroup {
    /// The voting position before the first append. No candidate's log reaches it.
    static let unheard = LogPosition(index: .limit, term: .limit)

    /// A candidate's log must be at least this up to date to get this member's vote (Raft §5.4.1).
    var votingPosition: LogPosition { arrival.value ?? log.last }

    /// Records the commit index of the first append as the position that the newcomer must reach.
    mutating func noteArrival(_ append: Append) {
        guard arrival.value == Self.unheard else { return }
        arrival = Rare(LogPosition(index: append.commit, term: term))
    }

    /// Lifts the restrictions once the log has reached that position.
    mutating func endArrival() {
        if let place = arrival.value, log.last.isAtLeastAsUpToDate(as: place) { arrival = .missing }
    }
}
