import ArchiveFormat
import ClusterMetadata
import Environment
import Gateway
import Node
import PeerCalls
import Raft
import Replication

/// Decides, after a node's start, whose heartbeats it sees in the archive. Runs on the home core.
///
/// If a peer already knows that the cluster is the sole owner, only this node has restarted. Otherwise the whole cluster has, and none of
/// its nodes writes heartbeats. Those that its controller then sees come from another cluster with the same id, so this one is a copy.
/// If none appear, `OwnedArchive` ends the wait by itself.
final class ColdStartWatch: CoreService {
    private static let interval: Duration = .milliseconds(250)

    private let context: CoreContext
    private let store: OwnedArchive
    private var next = Instant.origin
    /// The peers that have not responded yet.
    private var asked: Set<NodeID> = []
    /// The term in which this node has been the controller since it began to count heartbeats.
    private var term: Term?
    private var hasLoggedWait = false

    init(_ context: CoreContext, store: OwnedArchive) {
        self.context = context
        self.store = store
    }

    func turn(at now: Instant) -> Instant? {
        guard now >= next else { return next }
        guard case .unconfirmed(let scope) = store.standing, let watch = store.heartbeatWatch else { return nil }
        next = now + Self.interval
        askPeers()
        let leading = context.gateway.controller.flatMap { $0.isLeading ? $0.replica.term : nil }
        if leading == nil || leading != term {
            term = leading
            store.forgetHeartbeats()
        } else if watch.changes >= HeartbeatWatch.changesMax {
            store.noteConflict("another cluster with the same id is running and writes to it, so this one is a copy", in: scope)
        } else if !hasLoggedWait {
            hasLoggedWait = true
            context.environment.log(
                .info, "uploads wait for up to \(watch.silence.components.seconds) s, to see that no copy of this cluster uses the archive")
        }
        return next
    }

    private func askPeers() {
        guard context.hasCaughtUp else { return }
        let controller = context.liveCluster.leader(of: .metadata)?.node
        let client = context.peerClient
        for peer in context.liveCluster.living where peer != context.nodeID && (peer == controller || knowsCall(peer)) {
            guard asked.insert(peer).inserted else { continue }
            _ = context.gateway.runtime.ask {
                client.send(SoleOwnerCall(), to: peer, done: $0)
            } done: { [weak self] (isSoleOwner: Bool?) in
                guard let self else { return }
                asked.remove(peer)
                // A controller of release 0.8.0 writes to the archive without waiting, so this node's waiting would protect nothing.
                if isSoleOwner ?? (!knowsCall(peer) && context.liveCluster.living.contains(peer)) { store.noteSoleOwner() }
            }
        }
    }

    /// Release 0.8.0 supports all levels from the first. A node's highest level does not tell, because `feature-level-max` lowers it.
    private func knowsCall(_ peer: NodeID) -> Bool { context.gateway.metadata.nodes[peer]?.features.lowerBound != .first }
}
