import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol

/// Creates, uses, grows and deletes topics of its own, one operation at a time.
///
/// Checks responses against ``AdministeredTopic``. A new topic must have no records from an earlier topic with its name. At the end, every
/// node must have exactly the expected topics, and no files of others.
final class TopicAdmin: SimulatedClient {
    let index: Int
    var random: SeededRandom
    let cluster: ClusterLinks
    private let operationsMax: Int
    private var operations = 0
    private var nextName = 0
    private var topics: [AdministeredTopic] = []
    /// Names of topics whose state is unknown.
    private var abandoned: Set<String> = []
    private var isRequesting = false
    private var nextAt: Int64 = 0
    private var finishing = false
    /// The counter that makes each batch unique.
    var made = 0
    private let history: TopicHistory

    private static let topicsMax = 2

    init(index: Int, nodes: Int, operationsMax: Int, history: TopicHistory, random: SeededRandom) {
        self.index = index
        self.history = history
        self.operationsMax = operationsMax
        self.random = random
        cluster = ClusterLinks(client: index, topics: [], nodes: nodes, random: self.random.fork())
        for _ in 0..<Self.topicsMax { addName() }
    }

    var isIdle: Bool { !isRequesting }
    var answers: Int { cluster.answers }

    func finish() { finishing = true }
    func link(_ connection: UInt64) -> ClientLink? { cluster.link(connection) }

    private func addName() {
        nextName += 1
        topics.append(AdministeredTopic(name: "admin-\(index)-\(nextName)"))
        history.add("admin-\(index)-\(nextName)")
        cluster.topics = topics.map(\.name)
    }

    func step(_ world: SimulatedWorld) {
        defer { world.wake(index, after: Int64.random(in: 1...50_000_000, using: &random)) }
        cluster.step(world, mayHangUp: !finishing)
        guard !finishing, !isRequesting, operations < operationsMax, world.queue.now >= nextAt else { return }
        nextAt = world.queue.now + Int64.random(in: 0...world.profile.traffic.adminPause.nanosecondsSaturating, using: &random)
        act(on: Int.random(in: 0..<topics.count, using: &random), world)
    }

    // MARK: - Operations

    private func act(on number: Int, _ world: SimulatedWorld) {
        if random.chance(world.profile.traffic.probeChance) { return probe(number, world) }
        let topic = topics[number]
        let draw = Int.random(in: 0..<20, using: &random)
        switch (topic.living, draw) {
        case (nil, 0..<15), (_, 0): create(number, world)
        case (nil, _), (_, 1...3): delete(number, world)
        case (_, 4...5): grow(number, world)
        case (let living?, _): use(living, of: topic, world)
        }
    }

    /// The link to the controller; nil while the controller is unknown or not connected.
    private func controller(_ world: SimulatedWorld) -> ClientLink? {
        guard let node = cluster.controller else {
            cluster.forgetController()
            return nil
        }
        return cluster.link(to: node, world)
    }

    /// - Parameters:
    ///   - exists: true if the request creates the topic, false if it deletes it, nil otherwise.
    ///   - code: extracts the topic's error code; nil if the response lacks the topic.
    private func ask<Message: RequestMessage>(
        _ request: Message, _ versions: ClosedRange<Int16>, of number: Int, exists: Bool? = nil, _ world: SimulatedWorld,
        code: @escaping (Message.Response) -> ErrorCode?,
        _ settle: @escaping (inout AdministeredTopic, ErrorCode, Message.Response) throws(SimulationFailure) -> Void
    ) {
        guard let link = controller(world) else { return }
        isRequesting = true
        operations += 1
        let name = topics[number].name
        if let exists { history.begins(name, exists: exists, at: world.queue.now) }
        link.ask(request, versions, world) { [unowned self] (response, world) throws(SimulationFailure) in
            isRequesting = false
            guard let response else {
                cluster.forgetController()
                return abandon(number)
            }
            guard let code = code(response) else { throw topics[number].failure("was asked for and is not answered") }
            switch code {
            case .notController:
                cluster.forgetController()
                history.settles(name, changed: false, at: world.queue.now)
            // The operation may still take effect.
            case .requestTimedOut: abandon(number)
            default:
                let before = topics[number]
                try settle(&topics[number], code, response)
                history.settles(
                    name, changed: (before.living == nil) != (topics[number].living == nil), at: world.queue.now)
                note(before, topics[number], world)
            }
        }
        link.flush(world)
    }

    private func note(_ before: AdministeredTopic, _ after: AdministeredTopic, _ world: SimulatedWorld) {
        switch (before.living, after.living) {
        case (nil, _?): world.saw(after.lives > 1 ? .topicMadeAgain : .topicMade)
        case (_?, nil): world.saw(.topicDeleted)
        case (let old?, let new?) where new.partitions.count > old.partitions.count: world.saw(.partitionsAdded)
        default: break
        }
    }

    private func abandon(_ number: Int) {
        abandoned.insert(topics[number].name)
        history.forget(topics[number].name)
        let last = topics.count
        addName()
        topics.swapAt(number, last)
        topics.removeLast()
        cluster.topics = topics.map(\.name)
    }

    private func create(_ number: Int, _ world: SimulatedWorld) {
        let name = topics[number].name
        let partitions = Int.random(in: 1...2, using: &random)
        let bytesMax = [nil, Traffic.messageBytesLeast].randomElement(using: &random) ?? nil
        var topic = CreateTopicsRequest.CreatableTopic()
        topic.name = name
        topic.numPartitions = Int32(partitions)
        topic.replicationFactor = Int16(world.profile.nodes)
        topic.configs = [
            .with {
                $0.name = "message.timestamp.after.max.ms"
                $0.value = "\(Int64.max)"
            }
        ]
        if let bytesMax {
            topic.configs.append(
                .with {
                    $0.name = "max.message.bytes"
                    $0.value = "\(bytesMax)"
                })
        }
        let request = CreateTopicsRequest.with {
            $0.topics = [topic]
            $0.timeoutMs = 2000
        }
        ask(request, 7...7, of: number, exists: true, world) { response in
            response.topics.first { $0.name == name }?.errorCode
        } _: { (known, code, response) throws(SimulationFailure) in
            let id = response.topics.first?.topicId ?? .zero
            try known.created(code, id: id, partitions: partitions, messageBytesMax: bytesMax ?? .max)
        }
        if topics[number].living == nil { cluster.forgetTopic(name) }
    }

    /// Sends CreateTopics with `validate_only` to any node. A node that is not the controller must return NOT_CONTROLLER.
    private func probe(_ number: Int, _ world: SimulatedWorld) {
        let node = Int.random(in: 0..<world.profile.nodes, using: &random)
        guard let link = cluster.link(to: node, world) else { return }
        isRequesting = true
        operations += 1
        let topic = CreateTopicsRequest.CreatableTopic.with {
            $0.name = topics[number].name
            $0.numPartitions = 1
            $0.replicationFactor = Int16(world.profile.nodes)
        }
        let request = CreateTopicsRequest.with {
            $0.topics = [topic]
            $0.timeoutMs = 2000
            $0.validateOnly = true
        }
        link.ask(request, 1...7, world) { [unowned self] (response, _) throws(SimulationFailure) in
            isRequesting = false
            guard let code = response?.topics.first?.errorCode else { return }
            try topics[number].probed(code)
            if code != .notController { cluster.learnController(node) }
        }
        link.flush(world)
    }

    private func delete(_ number: Int, _ world: SimulatedWorld) {
        let name = topics[number].name
        var request = DeleteTopicsRequest()
        request.timeoutMs = 2000
        // Delete by id only if the topic exists. A stale id gives a different error.
        let id = topics[number].living?.id
        if let id, random.chance(0.5) {
            request.topics = [.with { $0.topicId = id }]
            ask(request, 6...6, of: number, exists: false, world) {
                $0.responses.first?.errorCode
            } _: { (known, code, _) throws(SimulationFailure) in
                try known.deleted(code)
            }
        } else {
            request.topicNames = [name]
            request.topics = [.with { $0.name = name }]
            ask(request, 1...6, of: number, exists: false, world) {
                $0.responses.first?.errorCode
            } _: { (known, code, _) throws(SimulationFailure) in
                try known.deleted(code)
            }
        }
    }

    private func grow(_ number: Int, _ world: SimulatedWorld) {
        let count = (topics[number].living?.partitions.count ?? 1) + Int.random(in: 0...1, using: &random)
        let topic = CreatePartitionsRequest.CreatePartitionsTopic.with {
            $0.name = topics[number].name
            $0.count = Int32(count)
            $0.assignments = nil
        }
        let request = CreatePartitionsRequest.with {
            $0.topics = [topic]
            $0.timeoutMs = 2000
        }
        ask(request, 0...3, of: number, world) {
            $0.results.first?.errorCode
        } _: { (known, code, _) throws(SimulationFailure) in
            try known.grown(code, to: count)
        }
    }

    // MARK: - Producing and fetching

    private func use(_ living: AdministeredTopic.Living, of topic: AdministeredTopic, _ world: SimulatedWorld) {
        let partition = Int.random(in: 0..<living.partitions.count, using: &random)
        guard let guess = cluster.leader(of: topic.name, Int32(partition)), let node = guess.node, let link = cluster.link(to: node, world)
        else { return }
        let use = TopicUse(
            topic: topic, id: living.id, partition: Int32(partition), model: living.partitions[partition],
            messageBytesMax: living.messageBytesMax)
        isRequesting = true
        operations += 1
        let done: (SimulatedWorld, ErrorCode?) -> Void = { [unowned self] _, code in
            isRequesting = false
            guard let code else { return cluster.forgetLeader(of: topic.name, Int32(partition)) }
            switch code {
            case .none, .messageTooLarge: break
            default: cluster.forgetLeader(of: topic.name, Int32(partition))
            }
        }
        made += 1
        // DeleteRecords uses the topic's name, so skip it for a recreated topic: a node may still resolve the name to the old one.
        switch Int.random(in: 0..<(topic.lives == 1 ? 4 : 3), using: &random) {
        case 0: use.fetch(link, world, done)
        case 3: use.deleteRecords(link, world, using: &random, done)
        default: use.produce("admin-\(index)-\(made)", tooMuch: random.chance(0.1), link, world, done)
        }
        link.flush(world)
    }

    // MARK: - Final checks

    func verify(_ world: SimulatedWorld) throws(SimulationFailure) {
        for node in world.nodes {
            guard let alive = node.alive, let image = alive.cores.lazy.compactMap({ $0.gateway.controller?.image }).first else { continue }
            for topic in topics { try verify(topic, image.topics[topic.name], on: node.index) }
            let own = image.topics.keys.filter { $0.hasPrefix("admin-\(index)-") && !abandoned.contains($0) }.sorted()
            if let stranger = own.first(where: { name in !topics.contains { $0.name == name } }) {
                throw SimulationFailure(.safety, "node \(node.index) has the topic \(stranger), which nobody made")
            }
        }
    }

    private func verify(_ topic: AdministeredTopic, _ record: TopicRecord?, on node: Int) throws(SimulationFailure) {
        switch (topic.living, record) {
        case (nil, nil): break
        case (let living?, let record?) where living.id == record.id && living.partitions.count == record.partitions.count: break
        default:
            throw topic.failure(
                "has \(topic.living?.partitions.count ?? 0) partitions; node \(node) has \(record?.partitions.count ?? 0)")
        }
    }
}
