import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import TransactionCoordinator

/// A consume-transform-produce client that speaks the Kafka protocol. It fetches its group's offset, then advances the offset by one in a
/// transaction that also writes one record to each partition of a topic. It shares its transactional id and group with other clients, which
/// fence each other at any time. Writes of a fenced client must never become visible.
///
/// Invariant: each partition has every number below the group's offset committed exactly once.
final class Transformer: SimulatedClient {
    private enum Step {
        case initialize
        case askOffset
        case addPartitions
        case write
        case addOffsets
        case commitOffset
        case end(commits: Bool)
        case done
    }

    private let index: Int
    private let loop: TransactionHistory.Loop
    private let topic: TopicRecord
    private var random: SeededRandom
    private let partitions: ClusterLinks
    private let transactions: GroupLinks
    private let groups: GroupLinks
    /// Whether it adds partitions and groups to its transactions explicitly, as clients did before KIP-890.
    private let isOld: Bool
    private var step = Step.initialize
    private var producer = ProducerIdentity(id: -1, epoch: -1)
    /// The group's committed offset.
    private var number = 0
    /// The sequence number of the next record. It is the same in every partition.
    private var sequence: Int32 = 0
    private var unwritten: [Int32] = []
    private var isRequesting = false
    /// A fenced client pauses until this time, so that its successor can make progress.
    private var resumesAt: Int64 = 0
    private var operationsLeft: Int
    private var finishing = false

    private static let restartChance = 0.01
    private static let abortChance = 0.2

    init(index: Int, loop: TransactionHistory.Loop, topic: TopicRecord, operationsMax: Int, nodes: Int, random: SeededRandom) {
        self.index = index
        self.loop = loop
        self.topic = topic
        self.random = random
        operationsLeft = operationsMax
        isOld = self.random.chance(0.3)
        partitions = ClusterLinks(client: index, topics: [topic.name], nodes: nodes, random: self.random.fork())
        transactions = GroupLinks(client: index, group: loop.name, of: .transactions, nodes: nodes, random: self.random.fork())
        groups = GroupLinks(client: index, group: loop.name, nodes: nodes, random: self.random.fork())
    }

    var isIdle: Bool { if case .done = step { true } else { false } }
    var answers: Int { partitions.answers + transactions.answers + groups.answers }

    func finish() { finishing = true }
    func link(_ connection: UInt64) -> ClientLink? {
        partitions.link(connection) ?? transactions.link(connection) ?? groups.link(connection)
    }

    func step(_ world: SimulatedWorld) {
        defer { world.wake(index, after: Int64.random(in: 1...30_000_000, using: &random)) }
        partitions.step(world, mayHangUp: !finishing)
        transactions.step(world, mayHangUp: !finishing)
        groups.step(world, mayHangUp: !finishing)
        guard !isRequesting, !isIdle, finishing || world.queue.now >= resumesAt else { return }
        // Simulate a restart of the process. InitProducerId must end any transaction that was left open.
        if !finishing, random.chance(Self.restartChance / Double(Self.slowdown(in: world))) { step = .initialize }
        switch step {
        case .initialize: if operationsLeft > 0 || finishing { initialize(world) }
        case .askOffset: askOffset(world)
        case .addPartitions: addPartitions(world)
        case .write: write(world)
        case .addOffsets: addOffsets(world)
        case .commitOffset: commitOffset(world)
        case .end(let commits): end(commits: commits, world)
        case .done: break
        }
    }

    /// Over long links a transaction takes seconds, so restarts, timeouts and rivals must leave it that time.
    private static func slowdown(in world: SimulatedWorld) -> Int32 { world.profile.distance == nil ? 1 : 20 }

    // MARK: - Requests

    /// Sends a request to a coordinator. The step is repeated until the request succeeds or the producer is fenced.
    private func ask<Message: RequestMessage>(
        _ request: Message, _ versions: ClosedRange<Int16>, of links: GroupLinks, _ world: SimulatedWorld,
        code: @escaping (Message.Response) -> ErrorCode?,
        done: @escaping (Message.Response, SimulatedWorld) throws(SimulationFailure) -> Void
    ) {
        guard let link = links.toCoordinator(world) else { return }
        isRequesting = true
        link.ask(request, versions, world) { [unowned self] (response, world) throws(SimulationFailure) in
            isRequesting = false
            guard let response else { return links.forgetCoordinator() }
            let reported = code(response) ?? .unknownServerError
            switch reported {
            case .none: try done(response, world)
            case .concurrentTransactions, .unstableOffsetCommit, .unknownTopicOrPartition: break
            case _ where reported.isOfCoordinator: links.forgetCoordinator()
            default: try refused(reported, to: Message.apiKey, world)
            }
        }
        link.flush(world)
    }

    /// Handles being fenced by another client or by a transaction timeout. Any other error is a failure.
    private func refused(_ code: ErrorCode, to api: ApiKey, _ world: SimulatedWorld) throws(SimulationFailure) {
        switch code {
        // If epochs start near their maximum, the successor may have got a new producer id.
        case .invalidProducerIdMapping where producer.epoch >= EdgeCaseWorkload.firstProducerEpoch, .producerFenced, .invalidProducerEpoch,
            .invalidTxnState, .transactionAbortable:
            world.saw(.transformerFenced)
            resumesAt = world.queue.now + Int64.random(in: 0...2_000_000_000, using: &random) * Int64(Self.slowdown(in: world))
            step = .initialize
        default:
            throw SimulationFailure(.safety, "\(loop.name): client \(index) is told \(code) when it asks for \(api) at number \(number)")
        }
    }

    private func initialize(_ world: SimulatedWorld) {
        let timeout: Int32 = [300, 5000].randomElement(using: &random) ?? 300
        let request = InitProducerIdRequest.with {
            $0.transactionalId = loop.name
            $0.transactionTimeoutMs = min(5000, timeout * Self.slowdown(in: world))
            $0.producerId = -1
            $0.producerEpoch = -1
        }
        ask(request, 0...5, of: transactions, world) {
            $0.errorCode
        } done: { [unowned self] (response, _) in
            adopt(ProducerIdentity(id: response.producerId, epoch: response.producerEpoch))
            step = .askOffset
        }
    }

    private func adopt(_ next: ProducerIdentity) {
        if next != producer { sequence = 0 }
        producer = next
    }

    /// Fetches the group's committed offset for the topic's first partition.
    private func askOffset(_ world: SimulatedWorld) {
        let isBatch = random.chance(0.5)
        let request = OffsetFetchRequest.with {
            $0.requireStable = true
            if isBatch {
                $0.groups = [
                    .with {
                        $0.groupId = loop.name
                        $0.topics = [.init(name: topic.name, partitionIndexes: [0])]
                    }
                ]
            } else {
                $0.groupId = loop.name
                $0.topics = [.init(name: topic.name, partitionIndexes: [0])]
            }
        }
        let before = loop.end
        ask(request, isBatch ? 8...9 : 7...7, of: groups, world) { response in
            let code = isBatch ? response.groups.first?.errorCode : response.errorCode
            guard code?.isNone ?? false else { return code }
            return isBatch
                ? response.groups.first?.topics.first?.partitions.first?.errorCode : response.topics.first?.partitions.first?.errorCode
        } done: { [unowned self] (response, world) throws(SimulationFailure) in
            let offset =
                isBatch
                ? response.groups.first?.topics.first?.partitions.first?.committedOffset
                : response.topics.first?.partitions.first?.committedOffset
            let found = Int(max(0, offset ?? 0))
            guard found >= before else {
                throw SimulationFailure(.safety, "\(loop.name): the group was at \(before), and is at \(found)")
            }
            number = found
            loop.end = max(loop.end, found)
            begin()
        }
    }

    private func begin() {
        guard !finishing else { return step = .done }
        guard operationsLeft > 0 else { return step = .initialize }
        operationsLeft -= 1
        unwritten = topic.partitions.indices.map(Int32.init)
        step = isOld ? .addPartitions : .write
    }

    private func addPartitions(_ world: SimulatedWorld) {
        let request = AddPartitionsToTxnRequest.with {
            $0.v3AndBelowTransactionalId = loop.name
            $0.v3AndBelowProducerId = producer.id
            $0.v3AndBelowProducerEpoch = producer.epoch
            $0.v3AndBelowTopics = [.init(name: topic.name, partitions: unwritten)]
        }
        ask(request, 0...3, of: transactions, world) { response in
            response.resultsByTopicV3AndBelow.first?.resultsByPartition.first?.partitionErrorCode
        } done: { [unowned self] (_, _) in
            step = .write
        }
    }

    /// Writes to one of the remaining partitions, at random.
    private func write(_ world: SimulatedWorld) {
        guard let partition = unwritten.randomElement(using: &random) else {
            sequence += 1
            return step = isOld ? .addOffsets : .commitOffset
        }
        guard let leader = partitions.leader(of: topic.name, partition)?.node, let link = partitions.link(to: leader, world) else { return }
        let request = produce(to: partition, at: world.queue.now)
        isRequesting = true
        link.ask(request, isOld ? 3...11 : 12...12, world) { [unowned self] (response, world) throws(SimulationFailure) in
            isRequesting = false
            let code = response?.responses.first?.partitionResponses.first?.errorCode
            switch code {
            case .some(.none): unwritten.removeAll { $0 == partition }
            case nil, .notLeaderOrFollower, .requestTimedOut, .unknownTopicOrPartition: partitions.forgetLeader(of: topic.name, partition)
            case .notEnoughReplicas, .kafkaStorageError, .concurrentTransactions: break
            case let code?: try refused(code, to: .produce, world)
            }
        }
        link.flush(world)
    }

    private func produce(to partition: Int32, at now: Int64) -> ProduceRequest {
        var options = RecordBatchBuilder.Options()
        options.producerID = producer.id
        options.producerEpoch = producer.epoch
        options.baseSequence = sequence
        options.isTransactional = true
        var builder = RecordBatchBuilder(options)
        do throws(RecordsError) {
            let value = loop.record(number, in: topic.partitions[Int(partition)].group)
            try builder.append(key: nil, value: ByteBuffer(string: value), timestamp: SimulatedClock.epoch + now / 1_000_000)
            let batch = try builder.finish()
            return .with { request in
                request.transactionalId = loop.name
                request.acks = -1
                request.timeoutMs = 3000
                request.topicData = [
                    .with { data in
                        data.name = topic.name
                        data.partitionData = [
                            .with {
                                $0.index = partition
                                $0.records = .bytes(batch)
                            }
                        ]
                    }
                ]
            }
        } catch {
            violated("a small batch can be built: \(error)")
        }
    }

    private func addOffsets(_ world: SimulatedWorld) {
        let request = AddOffsetsToTxnRequest.with {
            $0.transactionalId = loop.name
            $0.producerId = producer.id
            $0.producerEpoch = producer.epoch
            $0.groupId = loop.name
        }
        ask(request, 0...4, of: transactions, world) {
            $0.errorCode
        } done: { [unowned self] (_, _) in
            step = .commitOffset
        }
    }

    private func commitOffset(_ world: SimulatedWorld) {
        let request = TxnOffsetCommitRequest.with {
            $0.transactionalId = loop.name
            $0.groupId = loop.name
            $0.producerId = producer.id
            $0.producerEpoch = producer.epoch
            $0.topics = [.init(name: topic.name, partitions: [.with { $0.committedOffset = Int64(number) + 1 }])]
        }
        ask(request, isOld ? 0...4 : 5...5, of: groups, world) {
            $0.topics.first?.partitions.first?.errorCode
        } done: { [unowned self] (_, _) in
            let commits = !random.chance(Self.abortChance)
            if commits { loop.asked = max(loop.asked, number + 1) }
            step = .end(commits: commits)
        }
    }

    private func end(commits: Bool, _ world: SimulatedWorld) {
        let request = EndTxnRequest.with {
            $0.transactionalId = loop.name
            $0.producerId = producer.id
            $0.producerEpoch = producer.epoch
            $0.committed = commits
        }
        ask(request, isOld ? 0...4 : 5...5, of: transactions, world) {
            $0.errorCode
        } done: { [unowned self] (response, world) in
            if response.producerId >= 0 { adopt(ProducerIdentity(id: response.producerId, epoch: response.producerEpoch)) }
            if commits {
                number += 1
                loop.end = max(loop.end, number)
                world.saw(.transformationCommitted)
            }
            // Either begin the next transaction, whose writes wait for this one's markers, or fetch the group's offset again.
            if finishing || random.chance(0.3) { step = finishing ? .initialize : .askOffset } else { begin() }
        }
    }
}
