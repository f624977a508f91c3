package import Environment

/// What a node says of itself when a connection begins, and again when it changes.
package struct PeerIntroduction: Hashable, Sendable {
    /// The node, and its data directory: after a start on an empty disk it is somebody else.
    package var voter: VoterID
    /// A number drawn when the cluster was founded; 0 while the node belongs to none. Nodes of two clusters do not talk.
    package var cluster: UInt64
    /// The first voters of the cluster's metadata group; empty while it is not founded.
    package var founders: [VoterID]

    package init(voter: VoterID, cluster: UInt64 = 0, founders: [VoterID] = []) {
        self.voter = voter
        self.cluster = cluster
        self.founders = founders
    }
}
