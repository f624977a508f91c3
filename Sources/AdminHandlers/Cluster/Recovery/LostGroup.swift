import ClusterMetadata
import Environment
import Raft
import Replication

/// Whether a group that nobody leads has lost its majority for good, and who has the most of what is left.
///
/// A member is lost when its node has another data directory now. One whose node is only down may come back with everything: then nothing is given up.
struct LostGroup {
    enum Verdict: Equatable {
        /// It has a leader, or enough members to elect one.
        case isWell
        /// These nodes may have what is needed: start them, or put empty disks in their place.
        case waits(for: [NodeID])
        case refound(on: NodeID, after: Term)
    }

    /// The nodes on which its replicas shall stand, or stood before a move that is under way.
    var places: [NodeID]
    /// Of the nodes that answered, those that have a replica.
    var reports: [MemberReport]
    /// Nodes that answered.
    var present: Set<NodeID>
    /// The member that each node was when it was last heard from.
    var registered: [NodeID: VoterID]
    /// The newest term of which anybody knows.
    var lastTerm: Term

    func verdict(preferring order: [NodeID]) -> Verdict {
        if reports.contains(where: \.isLed) { return .isWell }
        // Who has the newest log has the newest list of voters, too.
        guard let best = reports.mostComplete, best.voters.contains(best.member) else { return withoutVoters(order) }
        let left = best.voters.filter(mayReturn)
        if left.count > best.voters.count / 2 {
            let away = left.map(\.node).filter { !present.contains($0) }
            return away.isEmpty ? .isWell : .waits(for: away)
        }
        let away = left.map(\.node).filter { !present.contains($0) }
        // It may have more than those that answered.
        guard away.isEmpty else { return .waits(for: away) }
        return .refound(on: best.member.node, after: max(lastTerm, best.last.term))
    }

    /// Nobody who answered has a vote: all that there was is lost, unless it is on a learner or on a node that is away.
    private func withoutVoters(_ order: [NodeID]) -> Verdict {
        let away = places.filter { !present.contains($0) && registered[$0] != nil }
        guard away.isEmpty else { return .waits(for: away) }
        if let best = reports.mostComplete, best.last.index > .zero {
            // A replica that cannot be opened cannot lead until it is repaired.
            guard !best.voters.isEmpty else { return .waits(for: [best.member.node]) }
            return .refound(on: best.member.node, after: max(lastTerm, best.last.term))
        }
        let empty = Set(reports.map(\.member.node))
        guard let first = order.first(where: empty.contains) else { return .waits(for: places) }
        return .refound(on: first, after: lastTerm)
    }

    /// Whether a member exists, or may: its node is there as the same, or is away and was the same when it was last heard from.
    private func mayReturn(_ member: VoterID) -> Bool {
        if present.contains(member.node) { return reports.contains { $0.member == member } }
        return registered[member.node] == member
    }
}
