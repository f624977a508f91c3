import ArchiveFormat
import Environment
import Node
import Storage
import TieredStorage

// The periodic checks of a running cluster.

extension SimulatedWorld {
    static let auditPause: Int64 = 97_000_000

    func audit() {
        if groups.isEmpty { createTopics() }
        check { () throws(SimulationFailure) in try compareReplicas() }
        check { () throws(SimulationFailure) in try BitRot.checkHealthyDisks(in: self) }
        restoreCheck.observe(self)
        historyFaults.audit()
        var rot = bitRot
        rot?.strike(in: self)
        bitRot = rot
        queue.post(after: Self.auditPause, .audit)
    }

    /// Checks that every replica has the state that results from replaying its log, and keeps its invariants.
    func compareReplicas() throws(SimulationFailure) {
        try InvariantCheck.run(in: self)
        for node in nodes {
            guard let alive = node.alive else { continue }
            for core in alive.cores {
                for group in core.replication.groups { try compare(group, core, node.index) }
            }
        }
    }

    func compareReplica(of group: RaftGroupID, on node: Int) throws(SimulationFailure) {
        for core in nodes[node].alive?.cores ?? [] { try compare(group, core, node) }
    }

    private func compare(_ group: RaftGroupID, _ core: NodeCore, _ node: Int) throws(SimulationFailure) {
        guard !isDeleted(group), let replica = core.replication.replica(group) else { return }
        if let shard = core.gateway.coordinators[group] { return try compare(shard, at: replica.applied, node) }
        if let shard = core.gateway.transactions[group] { return try compare(shard, at: replica.applied, node) }
        if let partition = core.engine.partition(group) { notePages(of: partition) }
        let state = group == .metadata ? core.gateway.controller?.image.encoded : core.engine.partition(group)?.inspector.replicatedState
        if let state { try committed(group).check(state, at: replica.applied, node: node) }
    }

    private func notePages(of partition: Partition) {
        if partition.inspector.isOpenedFromPages { saw(.pagedCheckpointOpened) }
        let objects = partition.state.archive.segments
        if objects.pages(upTo: .max).contains(where: { objects.needsRead(for: $0.baseOffset) }) { saw(.objectPagesEvicted) }
    }

    /// The partition's replicas on running nodes.
    func replicas(of group: RaftGroupID) -> [Partition] {
        nodes.compactMap { $0.alive?.cores.lazy.compactMap { $0.engine.partition(group) }.first }
    }
}
