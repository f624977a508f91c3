package import Environment

/// A node's identity. Sent when a connection opens, and again when it changes.
package struct PeerIntroduction: Hashable, Sendable {
    /// Identifies the node and its data directory. A node that restarts on an empty disk is a new voter.
    package var voter: VoterID
    /// A random id chosen at bootstrap; 0 until the node belongs to a cluster. Nodes of different clusters reject each other.
    package var cluster: UInt64
    /// The initial voters of the metadata group; empty before bootstrap.
    package var founders: [VoterID]

    package init(voter: VoterID, cluster: UInt64 = 0, founders: [VoterID] = []) {
        self.voter = voter
        self.cluster = cluster
        self.founders = founders
    }
}
