import ClusterMetadata
import Environment
import Gateway
import Replication

/// Removes the files of reassigned replicas that the journal has already dropped. A crash between the two steps leaves them behind.
struct MovedPartitionFiles {
    /// Existing partitions that have files here, but no open replica. Sorted.
    var suspects: [RaftGroupID] = []
    private var due: Instant?

    mutating func turn(_ context: CoreContext, unopened: RecoveredGroups, at now: Instant) -> Instant? {
        guard !suspects.isEmpty else { return nil }
        if let due, now < due { return due }
        due = now + LogRetention.roundInterval
        guard context.hasCaughtUp else { return due }
        let image = context.gateway.metadata
        let replication = context.replication
        let kept = Set(image.groupsKept(by: context.nodeID))
        let existing = Set(image.topics.values.flatMap { $0.partitions.map(\.group) })
        var undecided: [RaftGroupID] = []
        for group in suspects where existing.contains(group) && replication.replica(group) == nil && !replication.leaving.contains(group) {
            // Another node must lead the partition, so that the only copy is never removed.
            guard !kept.contains(group), !unopened.contains(group), replication.closedReplicas[group] == nil,
                let leader = context.liveCluster.leader(of: group), leader.node != context.nodeID
            else {
                undecided.append(group)
                continue
            }
            context.environment.log(.info, "Raft group \(group) has moved to other nodes: removing its leftover files")
            PartitionHost.removeStaleFiles(of: group, context)
        }
        suspects = undecided
        return due
    }
}
