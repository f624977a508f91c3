import Environment
import KafkaMessages
import KafkaProtocol

/// A client's connections, and its cached coordinator for one group or transactional id. FindCoordinator goes to any node.
final class GroupLinks {
    /// The key type in FindCoordinator.
    enum Kind: Int8 {
        case groups = 0
        case transactions = 1
    }

    private let kind: Kind
    private let cluster: ClusterLinks
    private let nodes: Int
    private var random: SeededRandom
    private var coordinator: Int?
    private var isRequesting = false
    private var requestedAt: Int64 = -1_000_000_000
    /// Incremented when `group` changes, so that a response for the previous group is ignored.
    private var groupNumber = 0
    var group: String {
        didSet {
            coordinator = nil
            groupNumber += 1
        }
    }

    private static let askPause: Int64 = 60_000_000

    /// - Parameter name: the client id; nil generates a unique one.
    init(client: Int, name: String? = nil, group: String, of kind: Kind = .groups, nodes: Int, random: SeededRandom) {
        self.group = group
        self.kind = kind
        self.nodes = nodes
        self.random = random
        cluster = ClusterLinks(client: client, name: name, topics: [], nodes: nodes, random: self.random.fork())
    }

    var answers: Int { cluster.answers }

    var hungUpAt: Int64 { cluster.hungUpAt }

    func link(_ connection: UInt64) -> ClientLink? { cluster.link(connection) }

    func step(_ world: SimulatedWorld, mayHangUp: Bool) { cluster.step(world, mayHangUp: mayHangUp) }

    /// Closes all connections, as an exiting process does.
    func hangUp(_ world: SimulatedWorld) {
        cluster.hangUp(world)
        coordinator = nil
    }

    /// Call this when the coordinator has moved or is unreachable.
    func forgetCoordinator() { coordinator = nil }

    /// The link to the coordinator; nil while the coordinator is unknown or not connected.
    func toCoordinator(_ world: SimulatedWorld) -> ClientLink? {
        if let coordinator {
            if let link = cluster.link(to: coordinator, world) { return link }
            // The node may be down for a while, and another may have become the coordinator.
            if world.queue.now >= requestedAt + 10 * Self.askPause { find(world) }
            return nil
        }
        find(world)
        return nil
    }

    /// A connected link to any node other than the known coordinator; nil if there is none.
    func toFormerCoordinator(_ world: SimulatedWorld) -> ClientLink? {
        guard nodes > 1, let coordinator else { return nil }
        return (1..<nodes).lazy.compactMap { [self] in cluster.link(to: (coordinator + $0) % nodes, world) }.first
    }

    /// The number of the latest election of the group's shard, if the link's node has won it and still leads. Any other node relays.
    func electionAsCoordinator(of link: ClientLink, _ world: SimulatedWorld) -> Int? {
        guard let peer = link.peer, world.lives(peer), let alive = world.nodes[peer.node].alive,
            let shard = alive.node.gateway.metadata.current.shards?.group(for: group),
            alive.cores.contains(where: { $0.replication.isLed(shard) })
        else { return nil }
        return world.committed(shard).electionCount
    }

    private func find(_ world: SimulatedWorld) {
        guard !isRequesting, world.queue.now >= requestedAt + Self.askPause,
            let link = cluster.link(to: Int.random(in: 0..<nodes, using: &random), world)
        else { return }
        isRequesting = true
        requestedAt = world.queue.now
        let group = group
        let number = groupNumber
        let isBatch = random.chance(0.5)
        let request = FindCoordinatorRequest.with {
            $0.keyType = kind.rawValue
            if isBatch { $0.coordinatorKeys = [group] } else { $0.key = group }
        }
        // Version 0 supports only groups.
        link.ask(request, isBatch ? 4...6 : Int16(kind.rawValue)...3, world) { [unowned self] (response, _) throws(SimulationFailure) in
            isRequesting = false
            guard let response, number == groupNumber else { return }
            let code = isBatch ? response.coordinators.first?.errorCode : response.errorCode
            let node = isBatch ? response.coordinators.first?.nodeId : response.nodeId
            switch (code, node) {
            case (.some(.none), let node?) where (0..<nodes).contains(NodeID(node).linkIndex): coordinator = NodeID(node).linkIndex
            case (.coordinatorNotAvailable, _): coordinator = nil
            default:
                throw SimulationFailure(
                    .safety, "the coordinator of \(group) is node \(node ?? -1): \(code.map { "\($0)" } ?? "no answer")")
            }
        }
        link.flush(world)
    }
}

extension ErrorCode {
    /// Whether the coordinator has moved, is not ready or timed out. The request may still have taken effect.
    var isOfCoordinator: Bool {
        switch self {
        case .notCoordinator, .coordinatorNotAvailable, .coordinatorLoadInProgress, .requestTimedOut: true
        default: false
        }
    }
}
