import ClusterMetadata
import Environment

/// Keeps this node's addresses, data directory and security settings registered with the controller. Runs on the home core.
///
/// A node that is already registered still sends one request after it starts, because the response proves that its metadata has caught up.
final class NodeRegistration: CoreService {
    private enum State {
        case idle
        /// A request to the controller is in flight.
        case requested
        /// The cluster has removed this node, and the log says so.
        case removed
    }

    private let context: CoreContext
    private let node: Node
    private let heartbeats: PeerHeartbeats
    private var state = State.idle
    /// The addresses that are set for this node at run time, and whether they have changed since the last check.
    private var advertised: String?
    private var hasNewAddresses = false

    init(_ context: CoreContext, node: Node, heartbeats: PeerHeartbeats) {
        self.context = context
        self.node = node
        self.heartbeats = heartbeats
    }

    func turn(at now: Instant) -> Instant? {
        guard heartbeats.didBeat || hasNewAddresses, state != .requested else { return nil }
        hasNewAddresses = false
        registerIfNeeded()
        return nil
    }

    /// A node without peers has no heartbeats, so it must notice by itself that its addresses were reset.
    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        let value = image.brokerConfigs[context.nodeID]?[BrokerConfigs.advertisedListeners.name]
        guard value != advertised else { return }
        advertised = value
        hasNewAddresses = true
        context.wake()
    }

    private func registerIfNeeded() {
        guard let controller = context.gateway.controller, controller.image.clusterID != .zero else { return }
        let record = node.record
        let registration = Registration(of: node)
        let isCurrent = record.registration(in: controller.image).isEmpty && registration.commands(for: controller.image).isEmpty
        guard !node.hasCaughtUp || !isCurrent else { return }
        guard !controller.image.wasRemoved(record.id) else {
            if state != .removed {
                node.environment.log(
                    .warning,
                    "this node was removed from the cluster; to add it back, run `martlet cluster add-node \(record.id)` against another node"
                )
            }
            state = .removed
            return
        }
        state = .requested
        controller.perform { [node] image in
            // A node that lacks the cluster's feature level learns that from the image, and stops.
            // A node that restarts learns of its removal only now.
            guard image.objection(to: record.id, knowing: record.features) == nil, !image.wasRemoved(record.id) else {
                return MetadataDecision([], ())
            }
            let commands = node.registration(in: image)
            // Only a controller of the last release stays below the level.
            guard node.hasSupportedLevel(image) else { return MetadataDecision(commands, ()) }
            var next = image
            for command in commands { next.replay(command) }
            return MetadataDecision(commands + registration.commands(for: next), ())
        } done: { [weak self] result in
            // The next heartbeat finds the result in the metadata.
            self?.state = .idle
            guard case .success = result, let self else { return }
            // The registration may be in the checkpoint, with no later change of the metadata.
            if context.gateway.controller?.image.voter(on: record.id) == context.voter { node.noteRegistered() }
            node.noteCaughtUp()
        }
    }
}

/// What a node has to put into the metadata besides its record: its security settings, and the first user.
struct Registration {
    private let node: NodeID
    private let security: NodeSecurity?
    private let firstUsers: [FirstUser]

    init(of node: Node) {
        self.node = node.configuration.id
        security = node.gateway.localNode.security
        firstUsers = node.awaitsFirstUser ? node.configuration.firstUsers : []
    }

    /// The commands that are still missing from the image.
    func commands(for image: MetadataImage) -> [MetadataCommand] {
        guard image.nodes[node] != nil else { return [] }
        let registration = security.flatMap { image.registration(of: $0, on: node) }
        return (registration.map { [$0] } ?? []) + firstUsers.flatMap { $0.creation(in: image) }
    }
}
