package import ClusterMetadata
package import Environment
package import Replication

/// The real members of a Raft group. Responses, the readiness check and the health verdict all describe a group from this, because the
/// metadata has only the target of a reassignment.
package struct ReplicaSet: Equatable, Sendable {
    /// As in Kafka: the target, followed by the replicas that are being removed.
    package let replicas: [NodeID]
    /// A write needs a majority of these. Those of a partition are in the order of their assignment.
    package let voters: [NodeID]
    /// Those that the leader reports, and the new replicas that have not caught up.
    package let outOfSync: [NodeID]

    package init(_ group: RaftGroupID, target: [NodeID], ledBy leader: NodeID?, in image: MetadataImage, _ sync: SyncTable.View) {
        let lacking = leader.map { sync.lacking(group, ledBy: $0) } ?? []
        let former = image.moves[group]
        let reported = leader.flatMap { sync.members(of: group, ledBy: $0) }
        guard former != nil || !group.isPartition, let voters = reported?.voters ?? former else {
            replicas = target
            self.voters = target
            // The end of a partition's reassignment can overtake the leader's report. Its new replicas have caught up since then.
            outOfSync = reported.map { lacking.filter($0.voters.contains) } ?? lacking
            return
        }
        let inSync = voters.filter { !lacking.contains($0) } + (reported?.caughtUp ?? [])
        // The leader reports them in order of id.
        let assigned = (former ?? []).filter(voters.contains)
        let ordered = assigned + voters.filter { !assigned.contains($0) }
        self.voters = ordered
        replicas = target + ordered.filter { !target.contains($0) }
        outOfSync = replicas.filter { $0 != leader && !inSync.contains($0) }
    }
}

extension PartitionRecord {
    /// The nodes that must elect a leader if there is none. The old replicas of a reassignment vote until its last step.
    package func electorate(in image: MetadataImage) -> [NodeID] { image.moves[group] ?? replicas }

    /// Whether clients see a reassignment in progress. As in Kafka, a cancelled one is over at once, unless the voters have changed.
    package func isBeingReassigned(ledBy leader: NodeID?, in image: MetadataImage, _ sync: SyncTable.View) -> Bool {
        guard let former = image.moves[group] else { return false }
        return former != replicas || ReplicaSet(group, target: replicas, ledBy: leader, in: image, sync).voters != replicas
    }
}
