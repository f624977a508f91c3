public import Environment
public import KafkaMessages
public import Raft
public import Replication

/// The way to the members of groups on every node. Any thread.
public protocol PeerClient: Sendable {
    /// What a node has of some groups. `done` is never called if it does not answer: the caller has its own patience.
    /// - Returns: gives the question up.
    func askMembers(of groups: [RaftGroupID], on node: NodeID, _ done: @escaping @Sendable ([MemberReport]) -> Void) -> @Sendable () -> Void
    /// Which of some groups another node leads. `done` is never called if it does not answer; one that cannot say is taken at its word that it led them.
    /// - Returns: gives the question up.
    func askLed(among groups: [RaftGroupID], by node: NodeID, _ done: @escaping @Sendable ([RaftGroupID]) -> Void) -> @Sendable () -> Void
    /// What a node knows of clients that lost a connection. `done` is never called if it does not answer.
    /// - Returns: gives the question up.
    func askTraces(of clients: [LostClient], on node: NodeID, _ done: @escaping @Sendable ([ClientTrace]) -> Void) -> @Sendable () -> Void
    /// Has members leave a group that another node coordinates. `done` gets nil if it does not, or does not know how; it is never called if it does not answer.
    /// - Returns: gives the question up.
    func leave(_ leave: GroupLeave, on node: NodeID, _ done: @escaping @Sendable (LeaveGroupResponse?) -> Void) -> @Sendable () -> Void
    /// Has partitions or groups take part in a transaction that another node coordinates. `done` gets nil if it does not; it is never called if it does not answer.
    /// - Returns: gives the question up.
    func join(_ join: TransactionJoin, on node: NodeID, _ done: @escaping @Sendable (TransactionNumber?) -> Void) -> @Sendable () -> Void
    /// Has a group go on with what the node has of it: see ``ReplicationCore/refound(_:after:)``. Whether it does shows when it leads.
    func refound(_ group: RaftGroupID, after term: Term, on node: NodeID)
}

/// For a gateway without a node around it.
public struct NoMembers: PeerClient {
    public init() {}
    public func askMembers(
        of groups: [RaftGroupID], on node: NodeID, _ done: @escaping @Sendable ([MemberReport]) -> Void
    ) -> @Sendable () -> Void {
        done([])
        return {}
    }

    public func askLed(
        among groups: [RaftGroupID], by node: NodeID, _ done: @escaping @Sendable ([RaftGroupID]) -> Void
    ) -> @Sendable () -> Void {
        done(groups)
        return {}
    }

    public func askTraces(
        of clients: [LostClient], on node: NodeID, _ done: @escaping @Sendable ([ClientTrace]) -> Void
    ) -> @Sendable () -> Void {
        done([])
        return {}
    }

    public func leave(
        _ leave: GroupLeave, on node: NodeID, _ done: @escaping @Sendable (LeaveGroupResponse?) -> Void
    ) -> @Sendable () -> Void {
        done(nil)
        return {}
    }

    public func join(
        _ join: TransactionJoin, on node: NodeID, _ done: @escaping @Sendable (TransactionNumber?) -> Void
    ) -> @Sendable () -> Void {
        done(nil)
        return {}
    }

    public func refound(_ group: RaftGroupID, after term: Term, on node: NodeID) {}
}
