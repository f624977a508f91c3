import ClusterMetadata
import Environment
import Replication

/// Sends heartbeats to the other nodes, and declares unresponsive ones lost. Runs on the home core.
///
/// Liveness is tracked per pair of nodes, not per Raft group.
final class PeerHeartbeats: CoreService {
    private let context: CoreContext
    private let node: Node
    private let hasOtherFirstVoters: Bool
    private var lastSent: Instant?
    /// Whether heartbeats were sent in the current turn. Later services in the list use it to run at the same pace.
    private(set) var didBeat = false

    init(_ context: CoreContext, node: Node) {
        self.context = context
        self.node = node
        hasOtherFirstVoters = (node.configuration.firstVoters ?? []).contains { $0.node != context.nodeID }
    }

    func turn(at now: Instant) -> Instant? {
        didBeat = false
        if let lastSent, now < lastSent + PeerTiming.heartbeatInterval { return lastSent + PeerTiming.heartbeatInterval }
        let peers = peers
        node.gateway.pauses.noteHeartbeat(at: peers.isEmpty ? nil : now)
        guard !peers.isEmpty else {
            lastSent = nil
            return nil
        }
        // This node stalled, or the clock jumped. What the peers sent in the meantime may still be unread.
        if lastSent.map({ now - $0 > PeerTiming.heartbeatGapMax }) ?? true { node.nodes.forgive(at: now) }
        if let lastSent { node.nodes.noteTimer(due: lastSent + PeerTiming.heartbeatInterval, at: now) }
        lastSent = now
        didBeat = true
        for peer in peers { node.peers.send(PeerFrame(), to: peer) }
        for silent in node.nodes.loseSilent(after: usualSilenceMax, at: now) { node.lost(silent) }
        return now + PeerTiming.heartbeatInterval
    }

    /// How long a peer may be silent, unless this node has a reason to be more patient.
    var usualSilenceMax: Duration {
        PeerTiming.silenceMax * max(1, context.gateway.metadata.partitionCount / PeerTiming.partitionsPerSilence)
    }

    /// All other nodes that are registered, configured or connected.
    private var peers: [NodeID] {
        // A single node asks in every turn.
        if node.peerVoters.all.isEmpty, isOnlyKnownNode { return [] }
        let known = context.gateway.metadata.nodes.keys
        let first = (node.configuration.firstVoters ?? []).map(\.node)
        // An emptied node knows the others only from their connections.
        let met: [NodeID] = node.acquaintances.map(\.node)
        // Members do not know a joining node, so it must speak first.
        let strangers = node.peerVoters.all.keys.filter { !node.isRegistered || node.isUncheckedStranger($0) }
        return Set(known).union(first).union(met).union(strangers).subtracting([context.nodeID]).sorted()
    }

    private var isOnlyKnownNode: Bool { !hasOtherFirstVoters && !context.gateway.cluster.hasNode(otherThan: context.nodeID) }
}
