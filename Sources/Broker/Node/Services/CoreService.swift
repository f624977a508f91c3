import TieredStorage
import Journal
import ClusterMetadata
import Environment
import Gateway
import PeerCalls
import Replication
import Storage

/// One job of a core, with the state that it needs. ``NodeCore`` calls its services in the order of its list. Confined to its core.
protocol CoreService: AnyObject {
    /// Does the work that is due. It is called in every turn of the core, so it must return at once when nothing is due.
    /// - Returns: when the service needs its next turn; nil if it needs none.
    func turn(at now: Instant) -> Instant?

    /// Reacts to a change of the cluster's metadata.
    /// - Parameter image: the metadata after the change. ``GatewayCore/metadata`` may already be newer.
    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage)
}

extension CoreService {
    func turn(at now: Instant) -> Instant? { nil }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {}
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
struct CoreContext {
    private let node: Node
    /// The number of the core.
    let index: Int
    let replication: ReplicationCore
    let gateway: GatewayCore
    let engine: EmbeddedEngine

    /// Creates the parts of a core, with no Raft groups and no connections.
    init(_ index: Int, of node: Node) {
        self.node = node
        self.index = index
        engine = EmbeddedEngine(archiver: PartitionArchiver.self)
        replication = ReplicationCore(
            index: index, voter: node.identity.voter, environment: node.environment, inbox: node.replicationInboxes[index],
            journal: node.journal, peers: node.peers, leaders: node.gateway.leaders, nodes: node.nodes, limits: node.configuration.limits,
            mutant: node.configuration.mutant)
        gateway = GatewayCore(index: index, shared: node.gateway, engine: engine, budget: node.budget, router: .allAPIs)
    }

    var environment: any NodeEnvironment { node.environment }
    var nodeID: NodeID { node.configuration.id }
    var voter: VoterID { node.identity.voter }
    var configuration: NodeConfiguration { node.configuration }
    var limits: Limits { node.configuration.limits }
    var liveCluster: LiveCluster { node.gateway.liveCluster }
    var peerClient: any PeerClient { node.peerClient }
    /// Each service sets only its own keys.
    var problems: NodeProblems { node.problems }
    /// Takes jobs for this core from any thread.
    var inbox: Inbox<NodeCore> { node.inboxes[index] }
    var inboxes: [Inbox<NodeCore>] { node.inboxes }

    // Read-only facts. ``Node`` explains them.
    var home: Int { node.home }
    var hasCaughtUp: Bool { node.hasCaughtUp }
    var isRegistered: Bool { node.isRegistered }
    var isBehindItself: Bool { node.isBehindItself }
    var hadEarlierLife: Bool { node.hadEarlierLife }
    var restoredAt: WallTime? { node.restoredAt }
    var imageAtStart: MetadataImage? { node.metadataCheckpoint?.image }
    var founders: [VoterID] { node.founders }
    var acquaintances: [VoterID] { node.acquaintances }
    func journalHasSpace(for bytes: Int) -> Bool { node.journal.hasSpace(for: bytes) }

    /// Whether this core drives the metadata, and runs the services that a node has only once.
    var isHome: Bool { index == node.home }

    /// Whether this core drives a Raft group, if the node has a replica of it.
    func owns(_ group: RaftGroupID) -> Bool { node.gateway.owner(of: group) == index }

    /// Requests another turn of the core.
    func wake() { node.environment.cores.wake(core: index) }
}
