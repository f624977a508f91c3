package import Environment
package import PeerProtocol

/// Decides whether a new node bootstraps a cluster or joins an existing one.
///
/// A node that starts with an empty data directory introduces itself to its configured peers. When the node with the lowest id has heard
/// from all of them, and none belongs to a cluster, it bootstraps one with them as the voters. The others adopt that cluster. A node that
/// hears of an existing cluster joins it instead. A node that lost its disk therefore cannot bootstrap a second cluster, and cannot vote
/// under its former identity.
package struct Founding: Sendable {
    private let own: VoterID
    /// All nodes that are to bootstrap the cluster, including this one.
    private let expected: Set<NodeID>
    private let nodeCount: Int
    private var introduced: [NodeID: PeerIntroduction] = [:]

    /// - Parameters:
    ///   - peers: the other nodes, as the configuration names them.
    ///   - nodeCount: how many nodes must be connected, including this one. Those outside `peers` do not become voters, but may reveal an
    ///     existing cluster.
    package init(own: VoterID, peers: [NodeID], nodeCount: Int) {
        self.own = own
        self.nodeCount = nodeCount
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

    /// The cluster that this node belongs to; nil if that is not known yet.
    /// - Parameter number: a random number, which identifies the cluster if this node bootstraps it. With nil, it only joins.
    package func outcome(number: UInt64?) -> ClusterIdentity? {
        for peer in introduced.values.sorted(by: { $0.voter < $1.voter }) where peer.cluster != 0 {
            return ClusterIdentity(number: peer.cluster, founders: peer.founders)
        }
        guard let number, missing.isEmpty, missingCount == 0, expected.min() == own.node else { return nil }
        let others = introduced.values.filter { expected.contains($0.voter.node) }.map(\.voter)
        return ClusterIdentity(number: max(1, number), founders: (others + [own]).sorted())
    }
}
