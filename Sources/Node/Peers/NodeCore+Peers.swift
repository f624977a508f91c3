import ClusterMetadata
import Environment
import Raft
import Replication

// What a node does for its place among others: signs of life, its entry in the metadata, what others ask of it. On its home core.

extension NodeCore {
    var isHome: Bool { index == node.home }

    /// Once a turn.
    /// - Returns: when there is more to do.
    func meetPeers(at now: Instant) -> Instant? {
        guard isHome else { return nil }
        let peers = self.peers
        if let limit = watch.beats(at: now, hasPeers: !peers.isEmpty, node.nodes) {
            for peer in peers { node.peers.send(PeerFrame(), to: peer) }
            for silent in node.nodes.loseSilent(since: limit) { node.lost(silent) }
            keepRegistered(at: now)
            let presence = node.nodes.presence(seenBy: node.configuration.id)
            lookForAbsent(presence, at: now)
            // Who leads the metadata and is cut off does not know it for a while.
            if node.gateway.leaders.leader(of: .metadata) != nil, !presence.lacksMajority(gateway.metadata.shards?.replicas ?? []) {
                node.gateway.noteMetadata(heardAt: now)
            }
            for line in majorities.look(gateway.metadata, presence, at: now) {
                node.environment.log(.warning, line)
            }
        }
        return Instant.earliest(watch.next, gateway.controller?.timePassed(at: now))
    }

    /// Who is away for long is left out of what clients are told. Those that wait for a silent node must ask to hear of it.
    private func lookForAbsent(_ presence: Presence, at now: Instant) {
        let silent = node.nodes.silent().filter(node.gateway.leaders.isReplaced)
        let absent = absences.look(for: gateway.metadata.nodes.keys, presence, silent: silent, at: now)
        let news = absent.subtracting(node.nodes.absent)
        node.nodes.note(absent: absent)
        guard !news.isDisjoint(with: silent) else { return }
        for inbox in node.gateway.inboxes { inbox.post { $0.haveClientsAskAnew() } }
    }

    /// Every other node that there is, or shall be.
    private var peers: [NodeID] {
        let known = gateway.metadata.nodes.keys
        let first = (node.configuration.firstVoters ?? []).map(\.node)
        // An emptied node knows the others only from their connections.
        let met: [NodeID] = node.acquaintances.map(\.node)
        return Set(known).union(first).union(met).subtracting([node.configuration.id]).sorted()
    }

    /// Nodes may have come, or moved.
    func learnAddresses(_ image: MetadataImage) {
        node.peers.agreed(featureLevel: image.featureLevel)
        for other in image.nodesInOrder where other.id != node.configuration.id {
            guard let endpoint = other.endpoint(listener: Endpoint.peers) else { continue }
            node.peers.learn(other.id, host: endpoint.host, port: Int(endpoint.port))
        }
    }

    // MARK: - Registration

    /// Has the controller know this node as it is: where clients reach it, on which disk it stands. A node that it knows asks all the same, once: the
    /// answer comes when this one has caught up.
    private func keepRegistered(at now: Instant) {
        guard !isRegistering, let controller = gateway.controller, controller.image.clusterID != .zero else { return }
        let record = node.record
        let registration = Registration(of: node)
        let isCurrent = controller.image.nodes[record.id] == record && registration.commands(for: controller.image).isEmpty
        guard !node.hasCaughtUp || !isCurrent else { return }
        guard !controller.image.wasRemoved(record.id) else {
            if !hasToldOfRemoval {
                node.environment.log(
                    .warning,
                    "this node was removed from the cluster; to add it back, run `martlet cluster add-node \(record.id)` against another node"
                )
            }
            hasToldOfRemoval = true
            return
        }
        hasToldOfRemoval = false
        isRegistering = true
        controller.perform { image in
            // One that does not know what the others use learns so from the image, and stops.
            // A node that restarts learns of its removal only now.
            guard image.objection(to: record.id, knowing: record.features) == nil, !image.wasRemoved(record.id) else {
                return MetadataDecision([], ())
            }
            let commands: [MetadataCommand] = image.nodes[record.id] == record ? [] : [.registerNode(record)]
            var next = image
            for command in commands { next.replay(command) }
            return MetadataDecision(commands + registration.commands(for: next), ())
        } done: { [weak self] result in
            // Whatever came of it shows in the metadata at the next beat.
            self?.isRegistering = false
            if case .success = result { self?.node.noteCaughtUp() }
        }
    }
}
