import ClusterMetadata
import Environment
import KafkaProtocol
import Replication

/// A scenario that random faults and ordinary clients hardly ever reach.
enum EdgeCase: CaseIterable, Sendable {
    /// See ``KeyedTransactor``.
    case transactions
    /// See ``ReturningReplica``. It moves the partition that ``transactions`` writes to.
    case returningReplica
    /// See ``OffsetRacer``.
    case offsetRaces
    /// See ``OddInputProducer``.
    case oddInputs
    /// See ``TopicRecreator``.
    case recreatedTopics
}

/// Creates the topics for the profile's ``EdgeCase``s, and then starts their clients.
///
/// It waits for feature level 10, which several of the checked guarantees need. Any node that knows these topics then also knows that
/// level.
final class EdgeCaseWorkload: SimulatedClient {
    /// Every new producer id starts here, so it rotates after a few transactions.
    static let firstProducerEpoch = Int16.max - 5
    private static let transactors = 4

    private let index: Int
    private var random: SeededRandom
    private let keyed: TopicRecord
    private let odd: TopicRecord
    private var state: KeyedState?
    private var hasStarted = false
    private var finishing = false
    let isIdle = true

    static func adjust(_ profile: inout Profile) {
        guard !profile.edgeCases.isEmpty else { return }
        profile.duration = max(profile.duration, .seconds(10))
        profile.limits.recordLog.producersMax = OddInputProducer.producersMax
        // A partition that is down to two replicas does not survive a lost disk.
        if profile.edgeCases.contains(.returningReplica) { profile.misfortunes.removeAll { $0 == .lostDisk } }
    }

    /// Uses a separate random stream.
    init(index: Int, world: SimulatedWorld) {
        self.index = index
        var random = SeededRandom(seed: world.seed ^ 0x4544_4745_4341_5345)
        func topic(_ name: String, tombstones: Int64) -> TopicRecord {
            TopicRecord(
                name: name, id: KafkaUUID.random(using: &random), partitions: [],
                configs: [
                    "cleanup.policy": "compact", "segment.bytes": "600", "min.cleanable.dirty.ratio": "\(OddInputProducer.dirtyRatio)",
                    "delete.retention.ms": "\(tombstones)",
                ])
        }
        keyed = topic("keyed-transactions", tombstones: 0)
        odd = topic("odd-inputs", tombstones: .max)
        self.random = random
    }

    func finish() { finishing = true }

    func step(_ world: SimulatedWorld) {
        guard !finishing, !hasStarted else { return }
        let image = world.committed(.metadata).metadata
        if let keyed = image.topics[keyed.name], let odd = image.topics[odd.name] { return start(keyed, odd, world) }
        if image.isFormed { createTopics(world) }
        world.wake(index, after: 100_000_000)
    }

    private func createTopics(_ world: SimulatedWorld) {
        let topics = [keyed, odd]
        let replicas = world.nodes.map(\.configuration.id)
        for gateway in world.nodes.compactMap({ $0.alive?.node.gateway }) {
            gateway.inboxes[gateway.owner(of: .metadata)].post { core in
                guard let controller = core.controller, controller.isLeading else { return }
                controller.perform(
                    { image in
                        guard var topic = topics.first(where: { image.topics[$0.name] == nil }) else { return MetadataDecision([], ()) }
                        topic.partitions = [PartitionRecord(group: image.nextGroup, replicas: replicas)]
                        return MetadataDecision([.createTopic(topic)], ())
                    }, done: { _ in })
            }
        }
    }

    private func start(_ keyed: TopicRecord, _ odd: TopicRecord, _ world: SimulatedWorld) {
        hasStarted = true
        let cases = world.profile.edgeCases
        let nodes = world.nodes.count
        if cases.contains(.transactions) {
            let state = KeyedState(group: keyed.partitions[0].group)
            self.state = state
            for number in 0..<Self.transactors {
                world.add { index, _ in
                    KeyedTransactor(index: index, state: state, raisesEpoch: number.isMultiple(of: 2), random: random.fork())
                }
            }
        }
        // With bit rot, the two replicas that stay might not have a healthy copy of every record.
        if cases.contains(.returningReplica), nodes > 2, world.bitRot == nil {
            world.add { index, _ in ReturningReplica(index: index, topic: keyed, nodes: nodes, random: random.fork()) }
        }
        if cases.contains(.offsetRaces) {
            world.add { index, _ in OffsetRacer(index: index, topic: odd.name, nodes: nodes, random: random.fork()) }
        }
        if cases.contains(.oddInputs) {
            world.add { index, _ in OddInputProducer(index: index, group: odd.partitions[0].group, random: random.fork()) }
        }
        if cases.contains(.recreatedTopics) { world.add { index, _ in TopicRecreator(index: index, nodes: nodes, random: random.fork()) } }
    }

    func verify(_ world: SimulatedWorld) throws(SimulationFailure) { try state?.verify(world) }
}
