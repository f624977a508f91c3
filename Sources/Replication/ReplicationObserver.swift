public import Environment
public import Raft

/// Is told what the groups of a core do, to check it. Only tests and the simulator set one.
public protocol ReplicationObserver: AnyObject {
    /// The role, the leader or the term of a group changed on this node.
    func changed(_ leadership: Leadership, of group: RaftGroupID)
    /// What the machine was told that this node is in a group.
    func took(_ role: GroupRole, in group: RaftGroupID)
    /// The machine has applied these entries.
    func applied(_ entries: ArraySlice<LogEntry>, of group: RaftGroupID)
    /// The machine's state is that of a snapshot from another member.
    func installed(_ mark: SnapshotMark, of group: RaftGroupID)
}
