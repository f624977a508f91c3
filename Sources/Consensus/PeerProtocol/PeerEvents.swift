package import Environment
package import Replication

/// Receives connection events and frames from peers. One thread delivers them for all peers, so the methods must not block.
///
/// For each peer the order is `introduced`, then `connected` and frames, then `disconnected`. The sequence repeats on a reconnect.
package protocol PeerEvents: AnyObject, Sendable {
    /// A node of this cluster has named its feature levels and the cluster's in a handshake. Precedes the connection's other events, and
    /// is also called if the two nodes have no level in common.
    func announced(_ levels: PeerFeatures, by peer: VoterID)
    /// The control lane to the peer is ready, or the peer's introduction has changed.
    func introduced(_ peer: PeerIntroduction)
    /// Both lanes are connected. Called again when the bulk lane reconnects.
    func connected(to peer: VoterID)
    /// The control lane closed. This is immediate if the peer's process died, because its kernel closes the sockets. A machine or network
    /// failure is detected only by a timeout.
    func disconnected(from peer: NodeID)
    /// The peer's machine has stopped acknowledging packets on the control lane. `disconnected` follows.
    func timedOut(_ peer: NodeID)
    /// An attempt to connect has failed.
    /// - Parameter isRefused: the peer's machine has refused the connection, so its process is not running. Otherwise its state is
    ///   unknown, also after a refusal that may come from a firewall.
    func unreachable(_ peer: NodeID, isRefused: Bool)
    /// The node at the peer's address belongs to another cluster.
    func estranged(from peer: NodeID)
    /// A node of another cluster has tried to connect.
    func rejected(_ stranger: PeerIntroduction)
    func received(_ frame: PeerFrame, from peer: NodeID)
}
