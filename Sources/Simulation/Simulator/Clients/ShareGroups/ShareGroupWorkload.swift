import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import KafkaRecords
import Node
import Replication
import ShareDelivery
import ShareGroups
import Storage

/// Runs two share groups on a topic of their own, one of them with order per key. Both have a back-off and dead letters. It also produces
/// their records, and uses a separate random stream. From ``Simulation/firstCombinedSeed`` on, an operator changes a third group.
final class ShareGroupWorkload: SimulatedClient {
    static let topic = "jobs"
    private static let deadLetterTopic = "dlq.jobs"
    private static let batchesMax = 80

    private let index: Int
    private var random: SeededRandom
    private let histories: [DeliveryHistory]
    private let operated: OperatedHistory?
    private var groupOperator: ShareGroupOperator?
    private var workers: [SimulatedWorker] = []
    private var producers: [LeaderLink] = []
    private var batches = 0
    private var finishing = false

    let isIdle = true

    static func adjust(_ profile: inout Profile) {
        profile.traffic.groups.hasShareGroups = true
        // Keys then have backlogs, but the ten of them never reach the limit.
        profile.limits.shares.orderedRecordsMax = 64
        profile.duration = max(profile.duration, .seconds(10))
    }

    init(index: Int, world: SimulatedWorld) {
        self.index = index
        random = SeededRandom(seed: world.seed ^ 0x4B49_5039_3332)
        histories = [false, true].map {
            DeliveryHistory(group: $0 ? "ordered-workers" : "workers", ordersByKey: $0, isForwarded: world.profile.hasSingleAddress)
        }
        operated = world.seed >= Simulation.firstCombinedSeed ? OperatedHistory(isForwarded: world.profile.hasSingleAddress) : nil
    }

    private var allHistories: [DeliveryHistory] { histories + (operated.map { [$0.workers] } ?? []) }

    func finish() { finishing = true }

    func step(_ world: SimulatedWorld) {
        guard !finishing, batches < Self.batchesMax else { return }
        world.wake(index, after: Int64.random(in: 1...200_000_000, using: &random))
        guard producers.isEmpty else { return random.chance(0.05) ? changeSetting(world) : produce(world) }
        let image = world.committed(.metadata).metadata
        if let topic = image.topics[Self.topic] { start(on: topic, world) } else if image.isFormed { create(world) }
    }

    /// The topic comes last, so that every node that has it also has the settings.
    private func create(_ world: SimulatedWorld) {
        let settings = allHistories.map { history -> MetadataCommand in
            let values = [
                ("share.auto.offset.reset", "earliest"), ("share.ordering", history.ordersByKey ? "key" : "none"),
                ("share.record.lock.duration.ms", "\(DeliveryHistory.lockMilliseconds)"),
                ("share.retry.backoff.ms", "\(DeliveryHistory.backoffMilliseconds)"),
                ("share.delivery.count.limit", "\(DeliveryHistory.deliveryLimit)"),
                ("errors.deadletterqueue.topic.name", Self.deadLetterTopic),
                ("errors.deadletterqueue.copy.record.enable", "true"), ("share.session.timeout.ms", "3000"),
            ]
            let chosen = history === operated?.workers ? ShareGroupOperator.settings : values
            return .setGroupConfigs(group: history.group, chosen.map { ConfigUpdate(name: $0, value: $1) })
        }
        let id = KafkaUUID.random(using: &random)
        let nodes = world.nodes.map(\.configuration.id)
        for gateway in world.nodes.compactMap({ $0.alive?.node.gateway }) {
            gateway.inboxes[gateway.owner(of: .metadata)].post { core in
                guard let controller = core.controller, controller.isLeading else { return }
                controller.perform(
                    { image in
                        guard let name = [Self.deadLetterTopic, Self.topic].first(where: { image.topics[$0] == nil }),
                            image.topic(id: id) == nil
                        else { return MetadataDecision([], ()) }
                        var partitions = [PartitionRecord(group: image.nextGroup, replicas: nodes)]
                        if name == Self.topic {
                            partitions.append(PartitionRecord(group: RaftGroupID(image.nextGroup.rawValue + 1), replicas: nodes.reversed()))
                        }
                        let configs = ["segment.bytes": "3000", "retention.ms": "-1", "errors.deadletterqueue.group.enable": "true"]
                        let topic = TopicRecord(name: name, id: id, partitions: partitions, configs: configs)
                        return MetadataDecision(settings + [.createTopic(topic)], ())
                    }, done: { _ in })
            }
        }
    }

    private func start(on topic: TopicRecord, _ world: SimulatedWorld) {
        producers = topic.partitions.enumerated().map { LeaderLink(client: index, group: $1.group, firstNumber: UInt64($0 + 1) << 40) }
        if let operated {
            world.add { index, random in
                let client = ShareGroupOperator(index: index, topic: topic, history: operated, random: random)
                groupOperator = client
                return client
            }
        }
        for history in allHistories {
            for _ in 0..<3 {
                world.add { index, _ in
                    let worker = SimulatedWorker(
                        index: index, topic: topic, history: history, nodes: world.nodes.count, random: random.fork())
                    workers.append(worker)
                    return worker
                }
            }
        }
    }

    /// Makes the leaders read the keys again, or schedule the retries again. Neither setting changes what the workers may see.
    private func changeSetting(_ world: SimulatedWorld) {
        let update =
            random.chance(0.5)
            ? ConfigUpdate(name: "share.isolation.level", value: random.chance(0.5) ? "read_committed" : "read_uncommitted")
            : ConfigUpdate(name: "share.retry.backoff.max.ms", value: "\(Int.random(in: 10000...20000, using: &random))")
        Self.commit(histories.map { MetadataCommand.setGroupConfigs(group: $0.group, [update]) }, world)
    }

    /// Has no effect while there is no controller.
    static func commit(_ commands: [MetadataCommand], _ world: SimulatedWorld) {
        for gateway in world.nodes.compactMap({ $0.alive?.node.gateway }) {
            gateway.inboxes[gateway.owner(of: .metadata)].post { core in
                guard let controller = core.controller, controller.isLeading else { return }
                controller.perform({ _ in MetadataDecision(commands, ()) }, done: { _ in })
            }
        }
    }

    private func produce(_ world: SimulatedWorld) {
        let partition = Int.random(in: producers.indices, using: &random)
        guard let node = producers[partition].target(world, using: &random) else { return }
        batches += 1
        let shares = world.nodes.flatMap { $0.alive?.cores ?? [] }.compactMap { $0.engine.shares(of: producers[partition].group) }
        if shares.contains(where: { $0.table.hasStoredBacklogs }) { world.saw(.backlogStored) }
        let changes = (0..<Int.random(in: 1...4, using: &random)).map {
            // Key 0 is busier than the others.
            KeyedBatch.Change(key: "key-\(max(0, Int.random(in: -2..<10, using: &random)))", value: "\(batches).\($0)")
        }
        producers[partition].ask(.append(KeyedBatch(changes: changes, timestamp: SimulatedClock.epoch).encoded), of: node, world)
    }

    func received(_ reply: SimulatedResponse, _ world: SimulatedWorld) {
        for partition in producers.indices where producers[partition].take(reply) != nil {
            if case .append(.failure) = reply.outcome { producers[partition].forgetLeader() }
        }
    }

    // MARK: - Final checks

    func verify(_ world: SimulatedWorld) throws(SimulationFailure) {
        // The faults have kept the topics from being created.
        guard !workers.isEmpty else { return }
        let end = world.queue.now + 120_000_000_000
        while true {
            let reports = world.nodes.flatMap { $0.alive?.cores ?? [] }.flatMap(\.gateway.shareLeaders.reports)
            let isFinished = reports.count(where: { $0.figures.lag == 0 }) == allHistories.count * producers.count
            if isFinished, groupOperator?.isDone ?? true { break }
            guard world.queue.now < end else {
                throw SimulationFailure(.liveness, "share groups do not finish: \(reports.map { "\($0.group) \($0.figures)" }.sorted())")
            }
            try world.run(until: world.queue.now + 200_000_000)
        }
        try world.run(until: world.queue.now + 500_000_000)
        for worker in workers { worker.retire(world) }
        var letters: [Record] = []
        for partition in world.committed(.metadata).metadata.topics[Self.deadLetterTopic]?.partitions ?? [] {
            letters += try Self.records(of: partition.group, world)
        }
        for (partition, producer) in producers.enumerated() {
            let records = try Self.records(of: producer.group, world)
            for history in histories { try history.verify(records, of: Int32(partition), letters: letters, saw: world.saw) }
            try operated?.verify(records, of: Int32(partition), saw: world.saw)
        }
    }

    /// The records of the most complete replica.
    static func records(of group: RaftGroupID, _ world: SimulatedWorld) throws(SimulationFailure) -> [Record] {
        guard let partition = world.replicas(of: group).max(by: { $0.highWatermark < $1.highWatermark }) else { return [] }
        var records: [Record] = []
        var offset = partition.logStart
        do {
            while offset < partition.highWatermark {
                var gathered = WireBytes()
                let batches = try RecordBatch.all(
                    in: gathered.gather(partition.replicatedRecords(from: offset, bytesMax: 1 << 20)))
                for batch in batches { records += try batch.records(limit: 1 << 20) }
                offset = batches.last?.header.nextOffset ?? .max
            }
        } catch {
            throw SimulationFailure(.safety, "group \(group) cannot be read: \(error)")
        }
        return records
    }
}
