public import Environment
public import Raft

/// Observes the groups of a core in order to check their behaviour. Only tests and the simulator set one.
public protocol ReplicationObserver: AnyObject {
    /// The role, the leader or the term of a group changed on this node.
    func changed(_ leadership: Leadership, of group: RaftGroupID)
    /// The state machine was notified of this node's new role in a group.
    func took(_ role: GroupRole, in group: RaftGroupID)
    /// The state machine has applied these entries.
    func applied(_ entries: ArraySlice<LogEntry>, of group: RaftGroupID)
    /// The state machine has installed a snapshot from another member.
    func installed(_ mark: SnapshotMark, of group: RaftGroupID)
}
