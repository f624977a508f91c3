public import Environment

/// One node's view of which nodes are up. It distinguishes a group that has lost its majority from one whose leader is merely unreachable
/// from this node.
public struct Presence: Equatable, Sendable {
    /// The node whose view this is. It need not be a voter of the group.
    public let own: NodeID
    /// The other nodes that this node hears from.
    public var living: Set<NodeID> = []
    /// Nodes whose machines refuse connections, so their process has exited. A node in neither set may be running but unreachable.
    public var gone: Set<NodeID> = []
    public var brokenLinks = BrokenLinks()
    /// The nodes that this one does not hear from, although they serve clients and other nodes hear them.
    public var apart: Set<NodeID> = []

    public init(own: NodeID) { self.own = own }

    public func isHere(_ node: NodeID) -> Bool { node == own || living.contains(node) }

    /// Whether clients can use the node, as far as this node knows.
    public func isServing(_ node: NodeID) -> Bool { isHere(node) || apart.contains(node) }

    /// Whether this node is an end of a broken link.
    var hasBrokenLink: Bool { brokenLinks.all.contains { $0.end(opposite: own) != nil } }

    /// Whether this node hears from fewer than a majority of the voters, counting itself.
    public func lacksMajority(_ voters: some Collection<NodeID>) -> Bool { voters.count(where: isHere) < voters.count / 2 + 1 }

    /// Whether the other voters may form a majority, and so have a leader, without this node's knowledge.
    public func mayBeLedElsewhere(_ voters: some Collection<NodeID>) -> Bool {
        voters.count { $0 != own && !gone.contains($0) } >= voters.count / 2 + 1
    }

    /// Whether the group cannot have a leader: there is no majority either with this node or without it.
    public func isOrphaned(_ voters: some Collection<NodeID>) -> Bool { lacksMajority(voters) && !mayBeLedElsewhere(voters) }

    /// The node that serves the group read-only while it cannot have a leader. Nodes with the same view choose the same node.
    public func readOnlyServer(of voters: some Collection<NodeID>) -> NodeID? {
        isOrphaned(voters) ? voters.lazy.filter(isHere).min() : nil
    }
}
