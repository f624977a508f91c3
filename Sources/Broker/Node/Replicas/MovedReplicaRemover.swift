import ClusterMetadata
import Environment
import Gateway
import Raft
import Replication
import Storage

/// Removes the replicas that were reassigned to other nodes, once their Raft groups no longer need them. Confined to its core.
final class MovedReplicaRemover {
    private let context: CoreContext
    private let leftovers: LeftoverCleaner
    private var departures = DepartureCheck()

    init(_ context: CoreContext, leftovers: LeftoverCleaner) {
        self.context = context
        self.leftovers = leftovers
    }

    /// - Returns: false if the metadata assigns all of the core's replicas to this node.
    func removeUnneeded(_ image: MetadataImage) -> Bool {
        guard leftovers.hasSearched else { return true }
        let id = context.nodeID
        var removed: [RaftGroupID] = []
        var suspects: [MemberReport] = []
        let surplus = surplus(keeping: image.groupsKept(by: id))
        for group in surplus {
            let isDispensable = context.replication.isDispensable(group)
            let isIgnored = context.replication.isIgnoredByLeader(group)
            guard isDispensable || isIgnored || isAheadOfLeader(group), let replica = context.replication.memberReport(of: group) else {
                continue
            }
            // The metadata proves the end of a reassignment only for a partition. A shard that is moving may still need this vote.
            let wasRemovedWhileDown = group.isPartition && image.moves[group] == nil && context.hasCaughtUp && isIgnored
            let knowsOfRemoval = context.replication.replica(group)?.configuration.isMember(replica.member) == false
            if wasRemovedWhileDown || (isDispensable && knowsOfRemoval) {
                removed.append(group)
            } else if context.hasCaughtUp {
                // Metadata from before the restart may lack a move back to this node.
                suspects.append(replica)
            }
        }
        for group in removed + departures.confirm(suspects, context).sorted() {
            context.environment.log(.info, "Raft group \(group) has moved to other nodes: removing its replica from this node")
            context.engine.remove(group)
            context.gateway.coordinators.remove(group)
            context.gateway.transactions.remove(group)
            context.replication.remove(group, livesOn: true, at: context.environment.clock.now)
        }
        return !surplus.isEmpty
    }

    /// A restart can raise a replica's term. If the replica was removed, its leader never learns of that term, and so looks outdated.
    private func isAheadOfLeader(_ group: RaftGroupID) -> Bool {
        guard let replica = context.replication.replica(group), replica.leader == nil else { return false }
        return context.liveCluster.leader(of: group).map { $0.term < replica.term } ?? false
    }

    /// The core's other Raft groups. The ids of a topic are in order already, so sorting them is much faster than hashing.
    private func surplus(keeping groups: [RaftGroupID]) -> [RaftGroupID] {
        var kept = groups.sorted()[...]
        return context.replication.groups.filter { group in
            kept = kept.drop { $0 < group }
            return group != .metadata && kept.first != group
        }
    }
}

/// Confirms that Raft groups have removed this node's replicas, before the node deletes them. Confined to one core.
///
/// A replica that was removed while it was down never receives that entry. But a voter that has not yet heard from a newly elected leader
/// looks the same from here, and its group may need its vote. Only the other members can tell the two apart.
private struct DepartureCheck {
    private var poll: MemberPoll?
    /// The state of each local replica when the poll began.
    private var asked: [RaftGroupID: MemberReport] = [:]

    /// Raft groups in one request. The rest are checked once these are deleted.
    private static let groupsMax = 1000

    /// Evaluates the previous call's poll, and starts the next.
    /// - Parameter suspects: the local replicas that appear to have been removed.
    /// - Returns: the Raft groups that are proved to have removed them.
    mutating func confirm(_ suspects: [MemberReport], _ context: CoreContext) -> Set<RaftGroupID> {
        let reports = poll?.finish() ?? [:]
        let removed = Set(
            suspects.filter { replica in
                // A replica that has received entries since may have been added again.
                guard asked[replica.group] == replica, let leader = context.liveCluster.leader(of: replica.group) else { return false }
                return reports[replica.group]?.provesRemoval(of: replica, leader: leader.node) ?? false
            }.map(\.group))
        let open = suspects.filter { !removed.contains($0.group) }.prefix(Self.groupsMax)
        asked = Dictionary(uniqueKeysWithValues: open.map { ($0.group, $0) })
        poll = open.isEmpty ? nil : MemberPoll(of: open.map(\.group), on: context.liveCluster.living, context.peerClient)
        return removed
    }
}
