import Environment
import Raft
import Replication

/// Reports the events of a core's Raft groups to the world's checkers.
final class CoreObserver: ReplicationObserver {
    private let node: Int
    private unowned let world: SimulatedWorld

    init(node: Int, world: SimulatedWorld) {
        self.node = node
        self.world = world
    }

    func changed(_ leadership: Leadership, of group: RaftGroupID) {
        world.trace.note("\(world.queue.now) node \(node): group \(group) \(leadership.role) in term \(leadership.term)")
        guard leadership.role == .leader, !world.isDeleted(group) else { return }
        world.check { () throws(SimulationFailure) in
            try world.committed(group).leads(NodeID(Int32(node + 1)), in: leadership.term)
        }
    }

    func took(_ role: GroupRole, in group: RaftGroupID) {
        world.readOnlyHistory.took(role, in: group, on: world.nodes[node].key, at: world.queue.now)
    }

    func installed(_ mark: SnapshotMark, of group: RaftGroupID) {
        world.trace.note("\(world.queue.now) node \(node): group \(group) installs \(mark.position)")
        world.saw(
            group == .metadata
                ? .metadataCaughtUpBySnapshot : group.isPartition ? .partitionCaughtUpBySnapshot : .shardCaughtUpBySnapshot)
        world.check { () throws(SimulationFailure) in try world.compareReplica(of: group, on: node) }
    }

    func applied(_ entries: ArraySlice<LogEntry>, of group: RaftGroupID) {
        guard !world.isDeleted(group) else { return }
        world.check { () throws(SimulationFailure) in
            let log = world.committed(group)
            for entry in entries { try log.applied(entry, by: node) }
        }
    }
}
