import Environment
import PeerCalls
import Raft
import Replication

/// Reports a core's lagging replicas to the other nodes. It sends a change at once, and repeats the report periodically, because frames can
/// be lost. A node that fetches snapshots also learns how much has been written to their partitions, for its ``CatchUpLedger``.
struct LaggingReplicaAnnouncer {
    private let sync: SyncTable
    private var lacking: SyncTable.Lacking = [:]
    private var announcedChanges: SyncTable.Changing = [:]
    /// The next report includes these.
    var changing: SyncTable.Changing = [:]
    private var reported: [NodeID: Instant] = [:]
    /// ``Replica/proposedBytes`` at the last call, for the partitions in which a replica was fetching snapshots.
    private var proposedBytes: [RaftGroupID: Int] = [:]

    private static let repeatInterval: Duration = .seconds(10)

    init(_ sync: SyncTable) { self.sync = sync }

    /// Reports to all nodes which replicas are lagging in the Raft groups that this core leads.
    mutating func announce(_ lacking: SyncTable.Lacking, _ context: CoreContext, at now: Instant) {
        changing = changing.filter { context.replication.isLed($0.key) }
        sync.note(lacking, changing: changing, from: context.nodeID, core: context.index)
        let living = context.liveCluster.living
        let due = listeners(for: lacking, among: living, at: now)
        let writes = takeWrites(to: lacking, among: living, context.replication)
        for other in living where due.contains(other) || writes[other] != nil {
            var report = LaggingReplicasReport(lacking, core: context.index)
            report.writes = (writes[other] ?? []).sorted { $0.group < $1.group }
            report.changing = Array(changing.values.sorted { $0.group < $1.group }.prefix(LaggingReplicasReport.groupsMax))
            context.peerClient.notify(other, of: report)
        }
    }

    /// - Returns: for each node, the writes since the last call to the partitions in which its replica cannot follow the Raft log.
    private mutating func takeWrites(
        to lacking: SyncTable.Lacking, among living: [NodeID], _ replication: ReplicationCore
    ) -> [NodeID: [PartitionWrites]] {
        let before = proposedBytes
        proposedBytes = [:]
        var writes: [NodeID: [PartitionWrites]] = [:]
        for (group, nodes) in lacking where group.isPartition && nodes.contains(where: living.contains) {
            guard let replica = replication.replica(group), replica.proposedBytes > 0 else { continue }
            for member in replica.members where member.state != .replicate && nodes.contains(member.id.node) {
                proposedBytes[group] = replica.proposedBytes
                guard let previous = before[group], previous < replica.proposedBytes else { continue }
                let bytes = UInt32(clamping: replica.proposedBytes - previous)
                writes[member.id.node, default: []].append(PartitionWrites(group: group, bytes: bytes))
            }
        }
        return writes
    }

    /// - Returns: the nodes whose report is due.
    private mutating func listeners(for lacking: SyncTable.Lacking, among living: [NodeID], at now: Instant) -> [NodeID] {
        if lacking != self.lacking || changing != announcedChanges {
            announcedChanges = changing
            self.lacking = lacking
            reported = [:]
        }
        reported = reported.filter { living.contains($0.key) }
        let due = living.filter { node in reported[node].map { now - $0 >= Self.repeatInterval } ?? true }
        for node in due { reported[node] = now }
        return due
    }
}

extension LaggingReplicasReport {
    /// Raft groups in one report. Further groups count as fully replicated until these are.
    fileprivate static let groupsMax = 65_536

    init(_ lacking: SyncTable.Lacking, core: Int) {
        let groups = lacking.sorted { $0.key < $1.key }.prefix(Self.groupsMax).map { LaggingReplicas(group: $0.key, nodes: $0.value) }
        self.init(core: UInt16(clamping: core), groups: groups)
    }
}
