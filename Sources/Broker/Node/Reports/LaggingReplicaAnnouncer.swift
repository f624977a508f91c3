import Environment
import PeerCalls
import Replication

/// Reports a core's lagging replicas to the other nodes. It sends a change at once, and repeats the report periodically, because frames can
/// be lost.
struct LaggingReplicaAnnouncer {
    private let sync: SyncTable
    private var lacking: SyncTable.Lacking = [:]
    private var reported: [NodeID: Instant] = [:]

    private static let repeatInterval: Duration = .seconds(10)

    init(_ sync: SyncTable) { self.sync = sync }

    /// Reports to all nodes which replicas are lagging in the Raft groups that this core leads.
    mutating func announce(_ lacking: SyncTable.Lacking, _ context: CoreContext, at now: Instant) {
        sync.note(lacking, from: context.nodeID, core: context.index)
        for other in listeners(for: lacking, among: context.liveCluster.living, at: now) {
            context.peerClient.notify(other, of: LaggingReplicasReport(lacking, core: context.index))
        }
    }

    /// - Returns: the nodes whose report is due.
    private mutating func listeners(for lacking: SyncTable.Lacking, among living: [NodeID], at now: Instant) -> [NodeID] {
        if lacking != self.lacking {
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
    private static let groupsMax = 65_536

    init(_ lacking: SyncTable.Lacking, core: Int) {
        let groups = lacking.sorted { $0.key < $1.key }.prefix(Self.groupsMax).map { LaggingReplicas(group: $0.key, nodes: $0.value) }
        self.init(core: UInt16(clamping: core), groups: groups)
    }
}
