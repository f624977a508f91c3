package import ClusterMetadata
package import Environment
package import Gateway
import Journal
package import PeerCalls
package import Replication
package import Storage

/// One job of a core, with the state that it needs. ``NodeCore`` calls its services in the order of its list. Confined to its core.
package protocol CoreService: AnyObject {
    /// Does the work that is due. It is called in every turn of the core, so it must return at once when nothing is due.
    /// - Returns: when the service needs its next turn; nil if it needs none.
    func turn(at now: Instant) -> Instant?

    /// Reacts to a change of the cluster's metadata.
    /// - Parameter image: the metadata after the change. ``GatewayCore/metadata`` may already be newer.
    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage)
}

extension CoreService {
    package func turn(at now: Instant) -> Instant? { nil }

    package func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {}
}

/// The services of a core, in the order in which they run.
struct CoreServiceList {
    private let services: [any CoreService]

    /// - Parameter services: nil stands for a service that this core does not run.
    init(_ services: [(any CoreService)?]) { self.services = services.compactMap { $0 } }

    /// Gives every service its turn.
    /// - Returns: the earliest of their deadlines.
    func turn(at now: Instant) -> Instant? {
        var deadline: Instant?
        for service in services { deadline = Instant.earliest(deadline, service.turn(at: now)) }
        return deadline
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        for service in services { service.metadataChanged(delta, image) }
    }
}

/// The parts of a core that its services work with. It does not refer to the ``NodeCore`` or to any service, so a service may keep it.
///
/// It offers what any service may use. A service that writes state of the whole node gets that state in its initializer.
package struct CoreContext {
    private let node: Node
    /// The number of the core.
    package let index: Int
    package let replication: ReplicationCore
    package let gateway: GatewayCore
    package let engine: EmbeddedEngine
    package let partitionFeatures = PartitionFeatures()

    /// Creates the parts of a core, with no Raft groups and no connections.
    init(_ index: Int, of node: Node) {
        self.node = node
        self.index = index
        engine = EmbeddedEngine(extraProducers: node.shares.extraProducers)
        replication = ReplicationCore(
            index: index, voter: node.identity.voter, environment: node.environment, inbox: node.replicationInboxes[index],
            journal: node.journal, peers: node.peers, leaders: node.gateway.leaders, nodes: node.nodes, limits: node.configuration.limits,
            fetched: node.shares.fetched, entries: node.shares.entries)
        gateway = GatewayCore(
            index: index, shared: node.gateway, engine: engine, budget: node.budget, router: node.router, features: node.features)
    }

    package var environment: any NodeEnvironment { node.environment }
    package var nodeID: NodeID { node.configuration.id }
    var voter: VoterID { node.identity.voter }
    package var configuration: NodeConfiguration { node.configuration }
    package var limits: Limits { node.configuration.limits }
    package var liveCluster: LiveCluster { node.gateway.liveCluster }
    package var peerClient: any PeerClient { node.peerClient }
    var shares: NodeShares { node.shares }
    var deletedTopics: DeletedTopicTerms { node.deletedTopics }
    /// Each service sets only its own keys.
    package var problems: NodeProblems { node.problems }
    /// Takes jobs for this core from any thread.
    package var inbox: Inbox<NodeCore> { node.inboxes[index] }
    package var inboxes: [Inbox<NodeCore>] { node.inboxes }

    // Read-only facts. ``Node`` explains them.
    var features: [any NodeFeature] { node.features }
    var home: Int { node.home }
    package var hasCaughtUp: Bool { node.hasCaughtUp }
    var isRegistered: Bool { node.isRegistered }
    package var hadEarlierLife: Bool { node.hadEarlierLife }
    package var restoredAt: WallTime? { node.restores.restoredAt }
    package var imageAtStart: MetadataImage? { node.metadataCheckpoint?.image }
    var founders: [VoterID] { node.founders }
    var acquaintances: [VoterID] { node.acquaintances }
    func journalHasSpace(for bytes: Int) -> Bool { node.journal.hasSpace(for: bytes) }

    /// Whether this core drives the metadata, and runs the services that a node has only once.
    package var isHome: Bool { index == node.home }

    /// Whether this core drives a Raft group, if the node has a replica of it.
    package func owns(_ group: RaftGroupID) -> Bool { node.gateway.owner(of: group) == index }

    /// Connects to those of the members whose addresses this node does not have.
    func connect(to members: [MemberAddress]) {
        for member in members { node.peers.learnIfUnknown(member.node, host: member.endpoint.host, port: Int(member.endpoint.port)) }
    }

    /// The commands with which this node, as the controller, raises the feature level now, or repairs the time at which it will.
    func featureLevelRaise(in image: MetadataImage) -> [MetadataCommand] {
        let now = environment.clock.confirmedWallTime
        let raise = image.featureLevelRaise(toAtLeast: configuration.features.lowerBound, at: now, isFirstStart: !hadEarlierLife)
        guard raise.isEmpty, let now else { return raise }
        return image.rollbackDeadlineRepair(of: configuration.limits.metadata.rollbackWindow, at: now)
    }

    /// Whether the metadata has reached a level at which this node serves. Until then, the node opens nothing else.
    func hasSupportedLevel(_ image: MetadataImage) -> Bool { node.hasSupportedLevel(image) }

    /// Requests another turn of the core.
    package func wake() { node.environment.cores.wake(core: index) }
}
