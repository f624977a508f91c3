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
    private var absences: AbsenceWatch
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
        let limits = context.limits.metadata
        absences = AbsenceWatch(patience: limits.absenceMax, silencePatience: limits.silenceMax)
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
        for line in majorities.look(gateway.metadata, presence, at: now) { context.environment.log(.warning, line) }
        return nil
    }

    /// Metadata responses omit a node that has been absent for long. Clients that wait for such a node must refresh their metadata.
    private func noteAbsentNodes(_ presence: Presence, at now: Instant) {
        let silent = nodes.silent().filter(leaders.isReplaced)
        let absent = absences.look(for: context.gateway.metadata.nodes.keys, presence, silent: silent, at: now)
        let wereAbsent = nodes.absent
        let wereLongAbsent = nodes.longAbsent
        nodes.note(absent: absent, recentlyLost: absences.recentlyLost)
        // A consumer may send its first refresh over a connection that has never fetched, where the node is listed for longer.
        let newlyAbsent = absent.subtracting(wereAbsent).union(nodes.longAbsent.subtracting(wereLongAbsent))
        guard !newlyAbsent.isDisjoint(with: silent) else { return }
        for inbox in gateways { inbox.post { $0.fetchWaits.forceMetadataRefresh(on: $0.connections) } }
    }
}
