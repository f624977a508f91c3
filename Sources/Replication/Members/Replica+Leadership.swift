public import Environment
import Raft

// How a replica with damaged data stays out of the leadership.

extension Replica {
    /// Starts a transfer of the leadership to the voter on a node, if this replica leads and that voter is in sync.
    public func giveLeadership(to node: NodeID) {
        guard raft.role == .leader, let target = membersInSync.first(where: { $0.id.node == node }) else { return }
        _ = core.transfer(self, to: target.id)
    }

    /// For a while, this replica does not hand the leadership back to a node, even if that is the preferred leader.
    public func withholdLeadership(from node: NodeID, for duration: Duration) {
        withheldUntil[node] = core.environment.clock.now + duration
    }
}
