package import Environment
package import Replication

/// What a node hears of and from its peers. Called on one thread, which serves all peers: take it, and return.
///
/// Of one peer: `introduced` comes first, then `connected` and frames, at last `disconnected`; then perhaps all of it again.
package protocol PeerEvents: AnyObject, Sendable {
    /// A peer is there and may be spoken to on the control lane, or what it says of itself has changed.
    func introduced(_ peer: PeerIntroduction)
    /// Both lanes stand. Comes again if the bulk lane broke and was mended.
    func connected(to peer: VoterID)
    /// The control lane ended. If the peer's process died this comes at once, since its system closes its sockets; if its machine died or the
    /// network was cut, only silence tells.
    func disconnected(from peer: NodeID)
    /// An attempt to connect has failed.
    /// - Parameter isRefused: the peer's machine answered that nobody listens there: its process has ended. Otherwise nothing is known of it.
    func unreachable(_ peer: NodeID, isRefused: Bool)
    /// Where a node of the list is expected is one that belongs to another cluster.
    func estranged(from peer: NodeID)
    func received(_ frame: PeerFrame, from peer: NodeID)
}
