import ClusterMetadata
import Environment
import Gateway
import Replication

// The work of lower modules in a core's turn. These are services so that one list shows the whole order of a turn.

/// Steps the Raft groups, applies their committed entries, submits to the journal, and sends to the other nodes.
final class ReplicationStep: CoreService {
    private let replication: ReplicationCore
    private let peers: any PeerLinks

    init(_ replication: ReplicationCore, peers: any PeerLinks) {
        self.replication = replication
        self.peers = peers
    }

    /// Call it at the start of the core's turn. What the core sends from then on leaves together with the Raft messages.
    func turnBegins() {
        replication.turnBegins()
        peers.holdFrames()
    }

    func turn(at now: Instant) -> Instant? {
        defer { peers.releaseFrames() }
        return replication.turn(at: now)
    }
}

/// Runs the timers of this node's requests to the controller. Runs on the home core.
final class ControllerTimerStep: CoreService {
    private let gateway: GatewayCore

    init(_ gateway: GatewayCore) { self.gateway = gateway }

    func turn(at now: Instant) -> Instant? { gateway.controller?.timePassed(at: now) }
}

/// Writes the responses of this turn to the clients.
final class ResponseStep: CoreService {
    private let gateway: GatewayCore

    init(_ gateway: GatewayCore) { self.gateway = gateway }

    func turn(at now: Instant) -> Instant? { gateway.endTurn(at: now) }
}
