import ClusterMetadata
import Environment
import GroupCoordinator
import Node
import Replication

/// The cluster as this node sees it.
struct StatusPage: Encodable {
    struct Peer: Encodable {
        var id: Int32
        /// True for this node and for reachable peers.
        var lives: Bool
        /// The state that the operator set: active, drained or leaving.
        var state: String
        var rack: String?
        /// By listener.
        var addresses: [String: String]
        /// The number of Raft groups that the node leads, by kind.
        var leads: [String: Int]
        /// The lowest and highest feature level that the node has registered.
        var featureLevels: [Int16]
    }

    var node: Int32
    /// This node's release.
    var version: String
    /// The cluster's feature level. It is raised when all nodes support the next one.
    var featureLevel: Int16
    var cluster: String
    var ready: Bool
    /// Why it is not ready.
    var obstacle: String?
    var nodes: [Peer]
    /// Consumer groups that this node coordinates, by state.
    var groups: [String: Int]
    /// Raft groups without a known leader.
    var leaderless: Int
    var topics: Int
    var partitions: Int
    /// Partitions that are being reassigned.
    var moves: Int

    init(_ node: Node, _ cores: [CoreReport], version: String, obstacle: String?) {
        let image = node.gateway.metadata.current
        let raftGroups = [.metadata] + image.coordinators.flatMap(\.groups) + image.topics.values.flatMap { $0.partitions.map(\.group) }
        var leads: [NodeID: [String: Int]] = [:]
        leaderless = 0
        for (group, leader) in zip(raftGroups, node.gateway.leaders.leaders(of: raftGroups)) {
            if let leader { leads[leader.node, default: [:]][GroupKind(group).rawValue, default: 0] += 1 } else { leaderless += 1 }
        }
        let living = Set(node.nodes.living + [node.configuration.id])
        self.node = node.configuration.id.rawValue
        self.version = version
        featureLevel = image.featureLevel.rawValue
        self.obstacle = obstacle
        ready = obstacle == nil
        cluster = "\(image.clusterID)"
        nodes = image.nodesInOrder.map { peer in
            Peer(
                id: peer.id.rawValue, lives: living.contains(peer.id), state: image.state(of: peer.id).rawValue, rack: peer.rack,
                addresses: Dictionary(peer.endpoints.map { ($0.listener, "\($0.host):\($0.port)") }, uniquingKeysWith: { $1 }),
                leads: leads[peer.id] ?? [:], featureLevels: [peer.features.lowerBound.rawValue, peer.features.upperBound.rawValue])
        }
        let states = GroupFigures.all(cores).map(\.state)
        groups = Dictionary(uniqueKeysWithValues: GroupState.allCases.map { state in (state.rawValue, states.count { $0 == state }) })
        topics = image.topics.count
        partitions = image.partitionCount
        moves = image.moves.count
    }
}

extension AdminRouter {
    func showStatus(_ reply: @escaping @Sendable (AdminResponse) -> Void) {
        whileRunning(reply) { node in
            node.report { reply(.json(StatusPage(node, $0, version: self.version, obstacle: self.obstacle))) }
        }
    }

    /// Calls `body` if the node is running, and otherwise responds with 503.
    func whileRunning(_ reply: @escaping @Sendable (AdminResponse) -> Void, _ body: (Node) -> Void) {
        guard let node = stage.running?.node else { return reply(.text(.serviceUnavailable, "the node is starting")) }
        body(node)
    }
}
