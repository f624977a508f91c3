import ClusterMetadata
import Environment
import Raft
import Replication

/// Decides whether a Raft group has permanently lost its majority, and finds the most complete remaining replica.
///
/// A member is lost when its node runs with a new data directory. A node that is only down may return with all its data, so the recovery
/// waits for it.
struct LostGroup {
    enum Verdict: Equatable {
        /// The group has a leader, or enough members to elect one.
        case isWell
        /// These nodes may have the missing data. The operator must start them, with empty disks if theirs are lost.
        case waits(for: [NodeID])
        case refound(on: NodeID, after: Term)
    }

    /// The nodes of the assigned replicas, including the former ones during a reassignment.
    var places: [NodeID]
    /// The reports of the responding nodes that have a replica.
    var reports: [MemberReport]
    /// The nodes that responded.
    var present: Set<NodeID>
    /// Whether a node was decommissioned. Nothing else in the metadata proves a loss, because this node's copy may be old or empty.
    var wasRemoved: (NodeID) -> Bool
    /// The highest known term.
    var lastTerm: Term
    /// The voter ids with which the nodes run now.
    var running: Set<VoterID> = []

    /// Whether the nodes of too many voters have responded without their replicas. A leader takes an election timeout to notice that.
    var hasLostMajority: Bool {
        guard let best = reports.mostComplete, best.voters.contains(best.member) else { return false }
        return best.voters.count { !present.contains($0.node) || mayReturn($0) } <= best.voters.count / 2
    }

    var isLed: Bool { reports.contains(where: \.isLed) }

    /// Whether a replica that has lost data is about to learn whether it can repair itself.
    var isUndecided: Bool { reports.contains(where: \.isQuarantined) && !isLed }

    /// Whether a running node is about to open its replica, for example because it has only just received the metadata.
    var awaitsOpening: Bool {
        if reports.contains(where: \.isOpening) { return true }
        return reports.mostComplete?.voters.contains { present.contains($0.node) && isOpening($0) } ?? false
    }

    func verdict(preferring order: [NodeID]) -> Verdict {
        let verdict = verdictOfOpenReplicas(order)
        guard case .refound(let node, _) = verdict else { return verdict }
        let ahead = unreadable(aheadOf: last(on: node))
        return ahead.isEmpty ? verdict : .waits(for: ahead)
    }

    /// The last entry of a node's replica. A recovery from a replica without entries restarts the Raft group empty.
    func last(on node: NodeID) -> LogPosition { reports.first { $0.member.node == node }?.last ?? .zero }

    /// The nodes whose replicas have later entries, but cannot be opened because their manifest is lost. Their records are still on disk.
    private func unreadable(aheadOf last: LogPosition) -> [NodeID] {
        reports.filter { $0.isUnreadable && !last.isAtLeastAsUpToDate(as: $0.last) }.map(\.member.node).sorted()
    }

    private func verdictOfOpenReplicas(_ order: [NodeID]) -> Verdict {
        if isLed { return .isWell }
        let unopened: [NodeID] = reports.filter(\.isOpening).map(\.member.node).sorted()
        guard unopened.isEmpty else { return .waits(for: unopened) }
        // The most complete log also has the newest list of voters.
        guard let best = reports.mostComplete, best.voters.contains(best.member) else { return withoutVoters(order) }
        let left = best.voters.filter(mayReturn)
        let away: [NodeID] = Set(left.filter { !present.contains($0.node) || isOpening($0) }.map(\.node)).sorted()
        if left.count > best.voters.count / 2, !reports.contains(where: \.needsRecovery) {
            guard away.isEmpty else { return .waits(for: away) }
            let ahead = unreadable(aheadOf: best.last)
            let electors = left.filter { !ahead.contains($0.node) }
            return electors.count > best.voters.count / 2 ? .isWell : .waits(for: ahead)
        }
        // An absent voter may have more entries than those that responded. So may any assigned replica: the voters may be outdated.
        let awaited: [NodeID] = Set(away + places.filter(isAbsent)).sorted()
        guard awaited.isEmpty else { return .waits(for: awaited) }
        // A learner that is ahead of the remaining voters may have committed entries that they lack.
        let chosen = reports.filter { !$0.voters.isEmpty && !best.last.isAtLeastAsUpToDate(as: $0.last) }.mostComplete ?? best
        return .refound(on: chosen.member.node, after: max(lastTerm, chosen.last.term))
    }

    /// The most complete responding replica, if there is one, is not a voter. Data can remain only on a learner or on an absent node.
    private func withoutVoters(_ order: [NodeID]) -> Verdict {
        let voters: [VoterID] = reports.mostComplete.map { $0.last.index > .zero ? $0.voters : [] } ?? []
        let nodes: Set<NodeID> = Set(places).union(voters.map(\.node))
        let opening: [VoterID] = reports.mostComplete?.voters.filter(isOpening) ?? []
        let away: [NodeID] = nodes.filter(isAbsent).union(opening.map(\.node)).sorted()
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

    private func isAbsent(_ node: NodeID) -> Bool { !present.contains(node) && !wasRemoved(node) }

    /// Whether the member's node still has its disk, but has not opened the assigned replica yet.
    private func isOpening(_ member: VoterID) -> Bool {
        running.contains(member) && places.contains(member.node) && !reports.contains { $0.member.node == member.node }
    }

    /// Whether a member may still exist: its node has reported it, will open it, or is absent.
    private func mayReturn(_ member: VoterID) -> Bool {
        if present.contains(member.node) { return isOpening(member) || reports.contains { $0.member == member } }
        return !wasRemoved(member.node)
    }
}

extension MemberReport {
    /// Whether the node has tried to open the replica, and has failed. Only an open replica knows its voters.
    var isUnreadable: Bool { voters.isEmpty && !isOpening }
}
