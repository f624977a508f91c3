package import Environment
package import PeerProtocol

/// Decides whether a node with an empty data directory joins an existing cluster, bootstraps a new one, or waits.
///
/// The node introduces itself to its peers, and joins the first cluster that it hears of. It cannot tell a first start from a lost disk, so
/// it bootstraps only on request, and only if all of its peers are connected and empty. They become the voters, and adopt the cluster.
package struct Founding: Sendable {
    private let own: VoterID
    /// All nodes that are to bootstrap the cluster, including this one.
    private let expected: Set<NodeID>
    private let nodeCount: Int
    private let joinsOnly: Bool
    private var introduced: [NodeID: PeerIntroduction] = [:]

    /// - Parameters:
    ///   - peers: the other nodes, as the configuration names them.
    ///   - nodeCount: how many nodes must be connected, including this one. Those outside `peers` do not become voters, but may reveal an
    ///     existing cluster.
    ///   - joinsOnly: false if the node with the lowest id needs no request.
    package init(own: VoterID, peers: [NodeID], nodeCount: Int, joinsOnly: Bool) {
        self.own = own
        self.nodeCount = nodeCount
        self.joinsOnly = joinsOnly
        expected = Set(peers).union([own.node])
    }

    /// Records a peer's introduction, which replaces any earlier one.
    package mutating func heard(_ peer: PeerIntroduction) { introduced[peer.voter.node] = peer }

    /// Forgets a disconnected peer's introduction: the peer may come back with another identity.
    package mutating func lost(_ node: NodeID) { introduced[node] = nil }

    /// The expected peers that have not introduced themselves yet, sorted.
    package var missing: [NodeID] { expected.filter { $0 != own.node && introduced[$0] == nil }.sorted() }

    /// How many nodes must still connect, whether they are among the peers or not.
    package var missingCount: Int { max(0, nodeCount - 1 - introduced.count) }

    /// The cluster that a connected node belongs to.
    package var existingCluster: ClusterIdentity? {
        let peer = introduced.values.filter { $0.cluster != 0 }.min { $0.voter < $1.voter }
        return peer.map { ClusterIdentity(number: $0.cluster, founders: $0.founders) }
    }

    /// The cluster that this node may bootstrap now.
    /// - Parameter isRequested: whether `martlet cluster init` is running against this node.
    package func newCluster(isRequested: Bool) -> ClusterIdentity? {
        guard isRequested || (!joinsOnly && expected.min() == own.node) else { return nil }
        guard existingCluster == nil, missing.isEmpty, missingCount == 0 else { return nil }
        return ClusterIdentity(bootstrappedBy: introduced.values.map(\.voter).filter { expected.contains($0.node) } + [own])
    }
}
