import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Node
import Raft
import Replication
import SimulatedDisk

/// After the clients have finished, two of three nodes lose history at once, while the third has everything.
///
/// Without the third node they must commit no other history, and must say that they wait. With it, and with an operator's unclean
/// elections, every acknowledged record must be on all nodes again. Disks from before that recovery must then be rejected.
final class MajorityLoss {
    private let world: SimulatedWorld
    private var random: SeededRandom
    private let survivor: SimulatedNode
    private let victims: [SimulatedNode]

    init?(_ world: SimulatedWorld) {
        guard world.profile.hasHistoryFaults, world.nodes.count == 3 else { return nil }
        var random = SeededRandom(seed: world.seed ^ 0x4D41_4A4F_5249_5459)
        let nodes = world.nodes.shuffled(using: &random)
        self.world = world
        self.random = random
        survivor = nodes[0]
        victims = Array(nodes[1...])
    }

    func run() throws(SimulationFailure) {
        try wait(until: "all nodes have recovered") { isSettled }
        let snapshots = victims.map { $0.disk.snapshot() }
        // The restart causes elections, and so entries that the snapshots lack.
        try restart(world.nodes) {}
        try pass(seconds: 3)
        try wait(until: "all nodes have restarted") { isSettled }

        let replicas: [RaftGroupID] = survivor.alive?.cores.flatMap(\.replication.groups) ?? []
        world.end(survivor.index, power: false)
        let emptiesBoth = random.chance(0.35)
        var former: [(disk: SimulatedDisk, directory: UInt64)] = []
        var rollbacks = 0
        for node in victims { world.end(node.index, power: false) }
        for (node, snapshot) in zip(victims, snapshots) {
            if emptiesBoth || random.chance(0.15) {
                former.append((node.disk, node.voter.directory))
                node.replaceDisk(seed: random.next(), directory: random.next(), faults: DiskFaults())
            } else if random.chance(0.4) {
                HistoryFaults.rollBack(node, to: snapshot, in: world)
                rollbacks += 1
            } else {
                try HistoryDamage.allCases.randomElement(using: &random)?.apply(to: node, in: world, using: &random)
            }
        }
        try restart(victims) {}
        // Two nodes that went back together cannot notice that without the third.
        if rollbacks < 2 { try checkWithoutSurvivor() }
        world.start(survivor.index)
        try checkReported(replicas)
        try wait(until: "the cluster has recovered") {
            requestUncleanElections()
            return isSettled
        }
        if former.count == 2 { try checkRejected(former) }
        try world.compareReplicas()
        for group in world.groups { try world.verify(group) }
    }

    private func checkWithoutSurvivor() throws(SimulationFailure) {
        try pass(seconds: 3)
        for alive in victims.compactMap(\.alive) where alive.node.history.loss == .proven {
            guard alive.node.problems.all.contains(where: { $0.kind == .lostHistory }), alive.node.obstacle(needsLeaders: false) != nil
            else {
                throw SimulationFailure(.safety, "node \(alive.node.configuration.id) has lost history, and does not say so")
            }
        }
    }

    /// The survivor must report its replicas before it has opened them, or a recovery would continue without them.
    private func checkReported(_ replicas: [RaftGroupID]) throws(SimulationFailure) {
        guard let cores = survivor.alive?.cores else { return }
        for group in replicas where cores.count(where: { $0.memberReport(of: group) != nil }) != 1 {
            throw SimulationFailure(.safety, "node \(survivor.voter.node) does not report its one replica of Raft group \(group)")
        }
    }

    private func checkRejected(_ former: [(disk: SimulatedDisk, directory: UInt64)]) throws(SimulationFailure) {
        world.saw(.recoveredUncleanly)
        var current: [(disk: SimulatedDisk, directory: UInt64)] = []
        try restart(victims) {
            current = victims.map { ($0.disk, $0.voter.directory) }
            for (node, old) in zip(victims, former) { node.mount(old.disk, directory: old.directory) }
        }
        for node in victims { node.alive?.environment.expectCrash(StartError.retiredDirectory.description) }
        try wait(until: "the nodes with old disks have stopped") { victims.allSatisfy { $0.alive == nil } }
        world.saw(.retiredDiskRejected)
        try restart(victims) { for (node, new) in zip(victims, current) { node.mount(new.disk, directory: new.directory) } }
        try wait(until: "the new disks are back") { isSettled }
    }

    /// Whether every replica is a voter, and has applied all that is committed and nothing else.
    private var isSettled: Bool {
        let members = Configuration(voters: world.nodes.map(\.voter))
        return world.nodes.allSatisfy { node in
            HistoryFaults.isIntact(node)
                && (node.alive?.cores ?? []).flatMap { $0.replication.groups.compactMap($0.replication.replica) }.allSatisfy {
                    $0.configuration == members && $0.applied == $0.last && $0.last.rawValue == world.committed($0.group).lastIndex
                }
        }
    }

    /// Sends what `martlet cluster recover --execute` sends, to any node. It must do no harm where it is not needed.
    private func requestUncleanElections() {
        guard random.chance(0.25), let node = world.nodes.randomElement(using: &random), let alive = node.alive else { return }
        var request = ElectLeadersRequest.with {
            $0.electionType = 1
            $0.timeoutMs = 100
        }
        let hasController = alive.node.gateway.leaders.leader(of: .metadata) != nil
        let names = hasController ? ["__consumer_offsets", "__transaction_state"] : ["__cluster_metadata"]
        request.topicPartitions = hasController && random.chance(0.5) ? nil : names.map { name in .with { $0.topic = name } }
        let socket = SimulatedSocket(
            number: world.nextConnection, client: 0, core: 0, environment: alive.environment, queue: world.queue, network: world.network)
        world.nextConnection += 1
        alive.sockets[socket.number] = socket
        let now = node.clock.now
        socket.connection = alive.cores[0].gateway.connections.open(
            remote: "198.51.100.7:4242", listener: ListenerName("PLAINTEXT"), output: socket, at: now)
        var writer = WireWriter()
        do throws(ProtocolError) {
            try request.frame(correlationId: 1, clientId: "operator", version: 2, with: &writer).joined().map {
                socket.receive($0, at: now)
            }
        } catch {
            violated("a request encodes: \(error)")
        }
        alive.environment.cores.wake(core: 0)
    }

    private func restart(_ nodes: [SimulatedNode], meanwhile: () -> Void) throws(SimulationFailure) {
        for node in nodes { world.end(node.index, power: false) }
        meanwhile()
        try pass(seconds: 0.1)
        for node in nodes { world.start(node.index) }
    }

    private func pass(seconds: Double) throws(SimulationFailure) { try HealthCheck(world).runNodes(for: Int64(seconds * 1e9)) }

    private func wait(until goal: String, _ isReached: () -> Bool) throws(SimulationFailure) {
        for _ in 0..<900 {
            if isReached() { return }
            try pass(seconds: 0.13)
        }
        world.noteGroupsInNeed()
        let reasons = world.nodes.map { $0.alive.map { $0.node.obstacle() ?? "\($0.node.problems.all.map(\.text))" } ?? "down" }
        throw SimulationFailure(.liveness, "timed out waiting until \(goal): \(reasons)")
    }
}
