import ClusterMetadata
import Environment
import Gateway
import Replication

/// Acts on which nodes are reachable: it hides absent nodes from clients, and logs lost majorities. Runs on the home core.
final class PresenceWatch: CoreService {
    private let context: CoreContext
    private let nodes: PeerTable
    private let leaders: LeaderTable
    private let health: NodeHealth
    private let gateways: [Inbox<GatewayCore>]
    private let heartbeats: PeerHeartbeats
    private var majorities = MajorityWatch()

    init(
        _ context: CoreContext, nodes: PeerTable, leaders: LeaderTable, health: NodeHealth, gateways: [Inbox<GatewayCore>],
        heartbeats: PeerHeartbeats
    ) {
        self.context = context
        self.nodes = nodes
        self.leaders = leaders
        self.health = health
        self.gateways = gateways
        self.heartbeats = heartbeats
    }

    func turn(at now: Instant) -> Instant? {
        guard heartbeats.didBeat else { return nil }
        let gateway = context.gateway
        let presence = nodes.presence(seenBy: context.nodeID)
        noteAbsentNodes(presence, at: now)
        context.liveCluster.observeShardHomes(in: gateway.metadata, at: now)
        // A controller that is cut off from the majority does not notice that for a while.
        if leaders.leader(of: .metadata) != nil, !presence.lacksMajority(gateway.metadata.shards?.replicas ?? []) {
            health.noteMetadata(heardAt: now)
        }
        let brieflyAway = nodes.nodes { record in record.awaySince.map { now - $0 < PeerTiming.outageMin } ?? false }
        for line in majorities.look(gateway.metadata, presence, brieflyAway: brieflyAway) { context.environment.log(.warning, line) }
        return nil
    }

    /// Metadata responses omit a node that has been absent for long. Clients that wait for such a node must refresh their metadata.
    private func noteAbsentNodes(_ presence: Presence, at now: Instant) {
        let registered = context.gateway.metadata.nodes.keys
        let peers = registered.filter { $0 != context.nodeID }
        let isCutOff = presence.lacksMajority(registered)
        nodes.note(registered: peers, isCutOff: isCutOff, at: now)
        var absent: Set<NodeID> = []
        var silent: Set<NodeID> = []
        // A node that is cut off from the majority is itself the absent one. It omits only the nodes whose machines refuse connections.
        for peer in peers where !isCutOff || presence.gone.contains(peer) {
            let listing = nodes[peer]?.listing(isReplaced: leaders.isReplaced(peer), nodes.timing, at: now) ?? .listed
            if listing != .listed { absent.insert(peer) }
            if listing == .silent { silent.insert(peer) }
        }
        let wereAbsent = nodes.absent
        let wereLongAbsent = nodes.longAbsent
        nodes.note(absent: absent, recentlyLost: silent)
        // A consumer may send its first refresh over a connection that has never fetched, where the node is listed for longer.
        let newlyAbsent = absent.subtracting(wereAbsent).union(nodes.longAbsent.subtracting(wereLongAbsent))
        guard newlyAbsent.contains(where: { nodes[$0]?.state == .silent && leaders.isReplaced($0) }) else { return }
        for inbox in gateways { inbox.post { $0.fetchWaits.forceMetadataRefresh(on: $0.connections) } }
    }
}
