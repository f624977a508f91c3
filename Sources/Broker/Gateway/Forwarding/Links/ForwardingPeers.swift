package import Environment
import Synchronization

/// What all cores of an entry node know together about each serving node. Any thread.
package final class ForwardingPeers: Sendable {
    final class Peer: Sendable {
        /// The part of the serving node's request memory that this node uses. See ``ForwardingLink/hasRoom(forSmallClient:)``.
        let bytesCharged = Atomic<Int>(0)
        /// Whether the node is alive, but does not respond on the forwarding connection.
        let isStalled = Atomic<Bool>(false)
    }

    private let peers = Mutex<[NodeID: Peer]>([:])

    subscript(node: NodeID) -> Peer {
        peers.withLock { peers in
            let peer = peers[node] ?? Peer()
            peers[node] = peer
            return peer
        }
    }

    /// The live nodes that do not respond on the forwarding connection, sorted.
    package var stalled: [NodeID] { peers.withLock { $0 }.filter { $0.value.isStalled.load(ordering: .relaxed) }.keys.sorted() }
}

extension ForwardingPeers: ProblemSource {
    func problems(given inputs: HealthInputs) -> [NodeProblem] {
        stalled.map {
            .init(
                .nodesApart, "it cannot forward its clients' requests to node \($0), which does not respond on the forwarding connection",
                remedy: "check that the network admits three connections between the two nodes' peer addresses, and read both logs")
        }
    }
}
