package import Environment
package import PeerProtocol
package import Replication
import Synchronization

/// Routes events from other nodes: to the cluster's bootstrap until this node belongs to a cluster, and then to the node.
package final class PeerEventRouter: PeerEvents {
    private struct State {
        var founding: Founding
        var node: Node?
        /// The peers that have introduced themselves and are still connected.
        var present: [NodeID: VoterID] = [:]
        /// The peers for which a connection attempt has ended, successfully or not.
        var tried: Set<NodeID> = []
        /// The peers that belong to another cluster.
        var strangers: Set<NodeID> = []
        /// The feature levels that peers announced before the node ran.
        var levels: [VoterID: FeatureLevel] = [:]
        /// The highest level that each peer supports, for those that have greeted since this was last taken.
        var supported: [NodeID: FeatureLevel] = [:]
    }

    private let state: Mutex<State>

    package init(_ founding: Founding) { state = Mutex(State(founding: founding)) }

    /// What an empty node has heard so far.
    package var founding: Founding { state.withLock { $0.founding } }

    /// Whether a connection attempt has ended for each of these nodes.
    package func hasTried(_ nodes: [NodeID]) -> Bool { state.withLock { $0.tried.isSuperset(of: nodes) } }

    /// Nodes that belong to another cluster.
    package var strangers: [NodeID] { state.withLock { $0.strangers.sorted() } }

    /// Whether a peer has said that the cluster is at this level or higher.
    package func hasHeard(of level: FeatureLevel) -> Bool { state.withLock { $0.levels.values.contains { $0 >= level } } }

    /// The peers that do not support this level and have greeted since the previous call.
    package func takePeers(below level: FeatureLevel) -> [NodeID] {
        state.withLock { state in
            defer { state.supported = [:] }
            return state.supported.filter { $0.value < level }.keys.sorted()
        }
    }

    /// Routes all events to the node from now on.
    package func open(_ node: Node) {
        let present = state.withLock { state in
            // Under the lock, so that no frame overtakes them.
            for (peer, level) in state.levels { node.announced(level, by: peer) }
            state.node = node
            return state.present.values.sorted()
        }
        for voter in present { node.introduced(voter) }
    }

    package func announced(_ levels: PeerFeatures, by peer: VoterID) {
        state.withLock { state in
            if let node = state.node { return node.announced(levels.level, by: peer) }
            state.levels[peer] = levels.level
            state.supported[peer.node] = levels.newest
            state.tried.insert(peer.node)
        }
    }

    package func introduced(_ peer: PeerIntroduction) {
        let node = state.withLock { state in
            state.founding.heard(peer)
            state.present[peer.voter.node] = peer.voter
            state.tried.insert(peer.voter.node)
            state.strangers.remove(peer.voter.node)
            return state.node
        }
        node?.introduced(peer.voter)
    }

    package func connected(to peer: VoterID) {}

    package func disconnected(from peer: NodeID) {
        let node = state.withLock { state in
            state.founding.lost(peer)
            state.present[peer] = nil
            return state.node
        }
        node?.disconnected(from: peer)
    }

    package func timedOut(_ peer: NodeID) { state.withLock { $0.node }?.disconnected(from: peer, isTimeout: true) }

    package func unreachable(_ peer: NodeID, isRefused: Bool) {
        let node = state.withLock { state in
            state.tried.insert(peer)
            return state.node
        }
        node?.unreachable(peer, isRefused: isRefused)
    }

    package func estranged(from peer: NodeID) {
        state.withLock { state in
            state.tried.insert(peer)
            state.strangers.insert(peer)
        }
    }

    package func rejected(_ stranger: PeerIntroduction) { state.withLock { $0.node }?.rejected(stranger.voter.node) }

    package func received(_ frame: PeerFrame, from peer: NodeID) { state.withLock { $0.node }?.receive(frame, from: peer) }
}
