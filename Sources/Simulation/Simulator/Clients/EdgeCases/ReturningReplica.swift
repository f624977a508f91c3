import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import Node
import Storage

/// Stops a node, reassigns a compacted partition away from it while the other replicas compact, restarts the node, and moves the partition
/// back.
///
/// If the partition does not return at once, the node must first delete its replica. ``KeyedState`` checks the records of the replica that
/// returns.
final class ReturningReplica: SimulatedClient {
    private enum Stage {
        case writing
        case movingOff
        case compacting
        /// The partition is reassigned back before the node has seen that it was gone.
        case returningEarly
        case awaitingRemoval
        case returning
    }

    /// How long a node may keep the replica once the faults are over.
    private static let removalMax: Int64 = 30_000_000_000

    private let index: Int
    private let topic: TopicRecord
    private var random: SeededRandom
    private let cluster: ClusterLinks
    private let victim: Int
    private var stage = Stage.writing
    /// When the stage ends at the latest.
    private var due: Int64?
    private var isRequesting = false
    private var finishing = false
    private(set) var isIdle = false

    init(index: Int, topic: TopicRecord, nodes: Int, random: SeededRandom) {
        self.index = index
        self.topic = topic
        self.random = random
        victim = Int.random(in: 0..<nodes, using: &self.random)
        cluster = ClusterLinks(client: index, topics: [], nodes: nodes, random: self.random.fork())
    }

    private var group: RaftGroupID { topic.partitions[0].group }

    var answers: Int { cluster.answers }
    func finish() { finishing = true }
    func link(_ connection: UInt64) -> ClientLink? { cluster.link(connection) }

    func step(_ world: SimulatedWorld) {
        defer { world.wake(index, after: Int64.random(in: 1...100_000_000, using: &random)) }
        let image = world.committed(.metadata).metadata
        let replicas = Set(image.topics[topic.name]?.partitions[0].replicas ?? [])
        let isMoving = image.moves[group] != nil
        advance(isOff: !replicas.contains(world.nodes[victim].configuration.id) && !isMoving, world)

        let isWantedOff = [.movingOff, .compacting, .awaitingRemoval].contains(stage)
        let wanted = world.nodes.filter { !isWantedOff || $0.index != victim }.map(\.configuration.id)
        isIdle = stage == .returning && replicas == Set(wanted) && !isMoving && !isRequesting
        guard replicas != Set(wanted) || isRequesting else { return }
        cluster.step(world, mayHangUp: false)
        if !isRequesting { reassign(to: wanted, world) }
    }

    private func advance(isOff: Bool, _ world: SimulatedWorld) {
        let node = world.nodes[victim]
        let now = world.queue.now
        func enter(_ next: Stage, for time: ClosedRange<Int64>) {
            stage = next
            due = now + Int64.random(in: time, using: &random)
        }
        func restart() {
            node.staysDown = false
            world.start(victim)
        }
        guard let due else { return enter(.writing, for: 300_000_000...1_500_000_000) }
        switch stage {
        case .writing where world.isCalm: stage = .returning
        case .writing where now >= due:
            node.staysDown = true
            world.end(victim, power: random.chance(0.5))
            enter(.movingOff, for: 5_000_000_000...5_000_000_000)
        case .movingOff where isOff: enter(.compacting, for: 1_000_000_000...5_000_000_000)
        case .movingOff where now >= due: stage = .returningEarly
        case .compacting where now >= due || finishing:
            let hasRecords = world.profile.edgeCases.contains(.transactions)
            if hasRecords, random.chance(0.7) { return enter(.returningEarly, for: 0...500_000_000) }
            restart()
            enter(.awaitingRemoval, for: Self.removalMax...Self.removalMax)
        case .returningEarly where now >= due:
            restart()
            stage = .returning
            if world.replicas(of: group).contains(where: { $0.compactor.tally.savedBytes > 0 }) { world.saw(.replicaReturned) }
        case .awaitingRemoval:
            let isRemoved = node.alive.map { $0.node.isReady && $0.cores.allSatisfy { $0.engine.partition(group) == nil } } ?? false
            if isRemoved || !isOff { return stage = .returning }
            if !world.isCalm { return self.due = now + Self.removalMax }
            if now >= due { world.fail(SimulationFailure(.safety, "group \(group): node \(victim) keeps a replica that has moved away")) }
        default: break
        }
    }

    /// The next step looks at the metadata and asks again if necessary, so the response does not matter.
    private func reassign(to replicas: [NodeID], _ world: SimulatedWorld) {
        guard let link = cluster.link(to: Int.random(in: world.nodes.indices, using: &random), world) else { return }
        var request = AlterPartitionReassignmentsRequest()
        request.topics = [.init(name: topic.name, partitions: [.with { $0.replicas = replicas.map(\.rawValue) }])]
        isRequesting = true
        link.ask(request, 1...1, world) { [unowned self] (_, _) throws(SimulationFailure) in isRequesting = false }
        link.flush(world)
    }
}
