import Environment
import Node
import PeerProtocol
import Replication
import Synchronization

/// Takes what the other nodes say: to the founding of the cluster until this node belongs to one, then to the node.
final class PeerEventRouter: PeerEvents {
    private struct State {
        var founding: Founding
        var node: Node?
        /// Who has introduced themselves and has not gone.
        var present: [NodeID: VoterID] = [:]
        /// Who could be reached, or could not.
        var tried: Set<NodeID> = []
        /// Who belongs to another cluster.
        var strangers: Set<NodeID> = []
    }

    private let state: Mutex<State>

    init(_ founding: Founding) { state = Mutex(State(founding: founding)) }

    /// The cluster that this node belongs to, once that is known.
    func outcome(number: UInt64) -> ClusterIdentity? { state.withLock { $0.founding.outcome(number: number) } }

    /// Nodes that have not been heard of and must be.
    var missing: [NodeID] { state.withLock { $0.founding.missing } }

    /// Whether it is known of all these nodes how they stand to this one, or that they are not there.
    func hasTried(_ nodes: [NodeID]) -> Bool { state.withLock { $0.tried.isSuperset(of: nodes) } }

    /// Nodes that belong to another cluster.
    var strangers: [NodeID] { state.withLock { $0.strangers.sorted() } }

    /// From here on the node hears everything.
    func open(_ node: Node) {
        let present = state.withLock { state in
            state.node = node
            return state.present.values.sorted()
        }
        for voter in present { node.introduced(voter) }
    }

    func introduced(_ peer: PeerIntroduction) {
        let node = state.withLock { state in
            state.founding.heard(peer)
            state.present[peer.voter.node] = peer.voter
            state.tried.insert(peer.voter.node)
            state.strangers.remove(peer.voter.node)
            return state.node
        }
        node?.introduced(peer.voter)
    }

    func connected(to peer: VoterID) {}

    func disconnected(from peer: NodeID) {
        let node = state.withLock { state in
            state.founding.lost(peer)
            state.present[peer] = nil
            return state.node
        }
        node?.disconnected(from: peer)
    }

    func unreachable(_ peer: NodeID, isRefused: Bool) {
        let node = state.withLock { state in
            state.tried.insert(peer)
            return state.node
        }
        node?.unreachable(peer, isRefused: isRefused)
    }

    func estranged(from peer: NodeID) {
        state.withLock { state in
            state.tried.insert(peer)
            state.strangers.insert(peer)
        }
    }

    func received(_ frame: PeerFrame, from peer: NodeID) { state.withLock { $0.node }?.receive(frame, from: peer) }
}
