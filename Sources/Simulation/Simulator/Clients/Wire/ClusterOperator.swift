import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Node

/// Reassigns partitions, and drains or decommissions nodes, while the other clients work. At the end it puts every partition back on every
/// node.
///
/// It has no checks of its own. The other clients check that these operations do not affect them.
final class ClusterOperator: SimulatedClient {
    private enum Restoring {
        case nothing
        /// Nodes must be active again before they can get replicas.
        case states
        case replicas
    }

    private let index: Int
    private var random: SeededRandom
    private let nodes: Int
    private let cluster: ClusterLinks
    private var operationsLeft: Int
    private var isRequesting = false
    private var finishing = false
    /// The next step in restoring the cluster. Each operation resets it to the first step.
    private var restoring = Restoring.nothing

    private static let pause: Int64 = 1_000_000_000
    /// Losing the disk of one node must leave a majority.
    private static let replicasMin = 3

    init(index: Int, nodes: Int, operationsMax: Int, random: SeededRandom) {
        self.index = index
        self.nodes = nodes
        self.random = random
        operationsLeft = operationsMax
        cluster = ClusterLinks(client: index, topics: [], nodes: nodes, random: self.random.fork())
    }

    var isIdle: Bool { !isRequesting && restoring == .nothing }
    var answers: Int { cluster.answers }

    func finish() { finishing = true }
    func link(_ connection: UInt64) -> ClientLink? { cluster.link(connection) }

    func step(_ world: SimulatedWorld) {
        defer { world.wake(index, after: Int64.random(in: 1...(finishing ? 50_000_000 : Self.pause), using: &random)) }
        cluster.step(world, mayHangUp: !finishing)
        guard !isRequesting, let link = cluster.link(to: Int.random(in: 0..<nodes, using: &random), world) else { return }
        defer { link.flush(world) }
        if finishing { return restore(link, world) }
        guard operationsLeft > 0 else { return }
        operationsLeft -= 1
        restoring = .states
        if random.chance(0.7) { move(link, world) } else { change(link, world) }
    }

    private func restore(_ link: ClientLink, _ world: SimulatedWorld) {
        switch restoring {
        case .nothing: break
        case .states:
            set(Dictionary(uniqueKeysWithValues: (1...nodes).map { ($0, nil) }), link, world) { [unowned self] in restoring = .replicas }
        case .replicas:
            let all = world.topics.flatMap { topic in
                topic.partitions.enumerated().map { (topic.name, Int32($0), $1.replicas.map(\.rawValue)) }
            }
            // A node that is still leaving rejects new replicas, so a failure starts over.
            restoring = .states
            move(all, link, world) { [unowned self] in restoring = .nothing }
        }
    }

    // MARK: - Operations

    private func move(_ link: ClientLink, _ world: SimulatedWorld) {
        guard let place = world.places.randomElement(using: &random) else { return }
        let count = Int.random(in: Self.replicasMin...nodes, using: &random)
        let replicas = (1...Int32(nodes)).shuffled(using: &random).prefix(count)
        move([(place.topic, place.partition, Array(replicas))], link, world) { world.saw(.partitionMoved) }
    }

    private func move(
        _ moves: [(topic: String, partition: Int32, replicas: [Int32])], _ link: ClientLink, _ world: SimulatedWorld,
        done: @escaping () -> Void
    ) {
        var request = AlterPartitionReassignmentsRequest()
        request.topics = moves.map { move in
            .with {
                $0.name = move.topic
                $0.partitions = [
                    .with {
                        $0.partitionIndex = move.partition
                        $0.replicas = move.replicas
                    }
                ]
            }
        }
        isRequesting = true
        link.ask(request, 1...1, world) { [unowned self] (response, _) throws(SimulationFailure) in
            isRequesting = false
            guard let response, response.errorCode == .none else { return }
            if response.responses.allSatisfy({ $0.partitions.allSatisfy { $0.errorCode == .none } }) { done() }
        }
    }

    /// Drains or decommissions one node. Only one at a time, so that the others can take over.
    private func change(_ link: ClientLink, _ world: SimulatedWorld) {
        // Admins create topics with a replica on every node, so no node may be leaving while they run.
        let isOpen = world.profile.traffic.admins + world.profile.traffic.watchers > 0
        let chosen = Int.random(in: 1...nodes, using: &random)
        let state = (isOpen ? ["drained"] : ["drained", "leaving"]).randomElement(using: &random)
        if state == "leaving" { return forceLeaving(NodeID(Int32(chosen)), world) }
        set(Dictionary(uniqueKeysWithValues: (1...nodes).map { ($0, $0 == chosen ? state : nil) }), link, world) { world.saw(.nodeDrained) }
    }

    /// Some topics here stay on every node, so the controller would refuse any removal. This writes what a controller of release 0.2.0
    /// writes instead, which keeps partitions and coordinator shards moving.
    private func forceLeaving(_ leaving: NodeID, _ world: SimulatedWorld) {
        for node in world.nodes where node.pausedUntil <= world.queue.now {
            guard let alive = node.alive, alive.cores.contains(where: { $0.gateway.controller?.isLeading ?? false }) else { continue }
            world.saw(.nodeDrained)
            alive.node.gateway.inboxes[alive.node.gateway.owner(of: .metadata)].post { core in
                core.controller?.perform({ MetadataDecision(Self.commands(forcing: leaving, $0), ()) }, done: { _ in })
            }
        }
    }

    private static func commands(forcing leaving: NodeID, _ image: MetadataImage) -> [MetadataCommand] {
        var commands = image.nodesInOrder.map { node in
            MetadataCommand.setBrokerConfigs(
                node: node.id, [ConfigUpdate(name: NodeState.setting, value: node.id == leaving ? NodeState.leaving.rawValue : nil)])
        }
        // If there is a spare node, the controller replaces the voter by itself.
        if var shards = image.shards, shards.replicas.count == image.nodes.count {
            shards.replicas.removeAll { $0 == leaving }
            commands.append(.placeShards(shards))
        }
        return commands
    }

    private func set(_ states: [Int: String?], _ link: ClientLink, _ world: SimulatedWorld, done: @escaping () -> Void) {
        var request = IncrementalAlterConfigsRequest()
        request.resources = states.sorted { $0.key < $1.key }.map { node, state in
            .with {
                $0.resourceType = 4
                $0.resourceName = "\(node)"
                $0.configs = [
                    .with {
                        $0.name = "node.state"
                        $0.configOperation = state == nil ? 1 : 0
                        $0.value = state
                    }
                ]
            }
        }
        isRequesting = true
        link.ask(request, 0...1, world) { [unowned self] (response, _) throws(SimulationFailure) in
            isRequesting = false
            if let response, response.responses.allSatisfy({ $0.errorCode == .none }) { done() }
        }
    }
}
