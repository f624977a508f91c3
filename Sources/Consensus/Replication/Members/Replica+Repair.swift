public import Environment
public import Raft

// Raft operations that support the repair of damaged replicas.

extension Replica {
    /// Starts a transfer of the leadership to one of these nodes, which have the records that are damaged here, if this replica leads.
    public func giveLeadership(toOneOf nodes: [NodeID]) { LeaderChoice(core).leaveDamagedReplica(self, forOneOf: nodes) }

    /// Marks the replica on `node` as damaged for `duration`, so that it gets neither the leadership nor consumers from this one.
    public func noteDamaged(on node: NodeID, for duration: Duration) { damagedUntil[node] = core.environment.clock.now + duration }

    public func isDamaged(on node: NodeID) -> Bool { damagedUntil[node].map { core.environment.clock.now < $0 } ?? false }

    /// See ``RaftGroup/renewLeadership(after:)``.
    public func renewLeadership(after floor: Term) -> Bool {
        defer { core.markDirty(self) }
        return raft.renewLeadership(after: floor)
    }

    /// Another member knows that this entry is committed.
    public func noteCommitted(_ position: LogPosition) {
        raft.noteCommitted(position)
        core.markDirty(self)
    }
}
