import ClusterMetadata
import Environment
import Gateway
import Replication

/// Acts on which nodes are reachable: it hides absent nodes from clients, and logs lost majorities. Runs on the home core.
final class PresenceWatch: CoreService {
    private let context: CoreContext
    private let heartbeats: PeerHeartbeats
    private var absences: AbsenceWatch
    private var majorities = MajorityWatch()

    init(_ context: CoreContext, heartbeats: PeerHeartbeats) {
        self.context = context
        self.heartbeats = heartbeats
        let limits = context.limits.metadata
        absences = AbsenceWatch(patience: limits.absenceMax, silencePatience: limits.silenceMax)
    }

    func turn(at now: Instant) -> Instant? {
        guard heartbeats.didBeat else { return nil }
        let (node, gateway) = (context.node, context.gateway)
        let presence = node.nodes.presence(seenBy: node.configuration.id)
        noteAbsentNodes(presence, at: now)
        // A controller that is cut off from the majority does not notice that for a while.
        if node.gateway.leaders.leader(of: .metadata) != nil, !presence.lacksMajority(gateway.metadata.shards?.replicas ?? []) {
            node.gateway.health.noteMetadata(heardAt: now)
        }
        for line in majorities.look(gateway.metadata, presence, at: now) { node.environment.log(.warning, line) }
        return nil
    }

    /// Metadata responses omit a node that has been absent for long. Clients that wait for such a node must refresh their metadata.
    private func noteAbsentNodes(_ presence: Presence, at now: Instant) {
        let node = context.node
        let silent = node.nodes.silent().filter(node.gateway.leaders.isReplaced)
        let absent = absences.look(for: context.gateway.metadata.nodes.keys, presence, silent: silent, at: now)
        let (wereAbsent, wereLongAbsent) = (node.nodes.absent, node.nodes.longAbsent)
        node.nodes.note(absent: absent, recentlyLost: absences.recentlyLost)
        // A consumer may send its first refresh over a connection that has never fetched, where the node is listed for longer.
        let newlyAbsent = absent.subtracting(wereAbsent).union(node.nodes.longAbsent.subtracting(wereLongAbsent))
        guard !newlyAbsent.isDisjoint(with: silent) else { return }
        for inbox in node.gateway.inboxes { inbox.post { $0.fetchWaits.forceMetadataRefresh(on: $0.connections) } }
    }
}
