import Environment
import Replication

/// Confirms that Raft groups have removed this node's replicas, before the node deletes them. Confined to one core.
///
/// A replica that was removed while it was down never receives that entry. But a voter that has not yet heard from a newly elected leader looks
/// the same from here, and its group may need its vote. Only the other members can tell the two apart.
struct DepartureCheck {
    private var poll: MemberPoll?
    /// The state of each local replica when the poll began.
    private var asked: [RaftGroupID: MemberReport] = [:]

    /// Raft groups in one request. The rest are checked once these are deleted.
    private static let groupsMax = 1000

    /// Evaluates the previous call's poll, and starts the next.
    /// - Parameter suspects: the local replicas that appear to have been removed.
    /// - Returns: the Raft groups that are proved to have removed them.
    mutating func confirm(_ suspects: [MemberReport], on node: Node) -> Set<RaftGroupID> {
        let reports = poll?.finish() ?? [:]
        let removed = Set(
            suspects.filter { replica in
                // A replica that has received entries since may have been added again.
                guard asked[replica.group] == replica, let leader = node.gateway.leaders.leader(of: replica.group) else { return false }
                return reports[replica.group]?.provesNoVote(of: node.configuration.id, leader: leader.node) ?? false
            }.map(\.group))
        let open = suspects.filter { !removed.contains($0.group) }.prefix(Self.groupsMax)
        asked = Dictionary(uniqueKeysWithValues: open.map { ($0.group, $0) })
        poll = open.isEmpty ? nil : MemberPoll(of: open.map(\.group), on: node.nodes.living, node.peerClient)
        return removed
    }
}
