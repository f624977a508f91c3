import Environment
import KafkaMessages
import KafkaProtocol
import TransactionCoordinator

/// Two transactional ids write offsets for the same group and partition in overlapping transactions, and end them in any order.
///
/// The group must keep the offset that was written last among those that were committed. The client sends one request at a time, so it
/// knows that order.
final class OffsetRacer: SimulatedClient {
    private enum Step {
        case initialize(Int)
        case write(Int, offset: Int64)
        case end(Int, commits: Bool)
        case fetch
    }

    private static let roundsMax = 40

    private let index: Int
    private let topic: String
    private var random: SeededRandom
    private let group: GroupLinks
    private let coordinators: [GroupLinks]
    private var producers = Array(repeating: ProducerIdentity(id: -1, epoch: -1), count: 2)
    private var steps: [Step] = [.initialize(0), .initialize(1)]
    private var rounds = 0
    private var nextOffset: Int64 = 0
    /// What the last fetch returned.
    private var current: Int64 = -1
    /// The offset that must win this round.
    private var expected: Int64 = -1
    /// The offsets of this round whose transactions are to be committed.
    private var candidates: [Int64] = []
    /// A write was repeated, and its first attempt may have arrived after a later write. Or a transaction timed out.
    private var isOrderUnknown = false
    private var isRequesting = false
    private var finishing = false

    init(index: Int, topic: String, nodes: Int, random: SeededRandom) {
        self.index = index
        self.topic = topic
        var random = random
        group = GroupLinks(client: index, group: "racers", nodes: nodes, random: random.fork())
        coordinators = (0..<2).map {
            GroupLinks(client: index, group: "racer-\($0)", of: .transactions, nodes: nodes, random: random.fork())
        }
        self.random = random
    }

    private var allLinks: [GroupLinks] { [group] + coordinators }

    var isIdle: Bool { steps.isEmpty }
    var answers: Int { allLinks.reduce(0) { $0 + $1.answers } }
    func finish() { finishing = true }
    func link(_ connection: UInt64) -> ClientLink? { allLinks.lazy.compactMap { $0.link(connection) }.first }

    func step(_ world: SimulatedWorld) {
        if steps.isEmpty, !finishing, rounds < Self.roundsMax { beginRound() }
        guard let step = steps.first else { return }
        world.wake(index, after: Int64.random(in: 1...30_000_000, using: &random))
        for links in allLinks { links.step(world, mayHangUp: false) }
        guard !isRequesting else { return }
        switch step {
        case .initialize(let id): initialize(id, world)
        case .write(let id, let offset): write(offset, by: id, world)
        case .end(let id, let commits): end(id, commits: commits, world)
        case .fetch: fetch(world)
        }
    }

    private func beginRound() {
        rounds += 1
        let first = Int.random(in: 0...1, using: &random)
        let commits = [random.chance(0.8), random.chance(0.8)]
        expected = current
        candidates = []
        isOrderUnknown = false
        for id in [first, 1 - first] + (random.chance(0.3) ? [first] : []) {
            nextOffset += 1
            steps.append(.write(id, offset: nextOffset))
            guard commits[id] else { continue }
            expected = nextOffset
            candidates.append(nextOffset)
        }
        steps += [0, 1].shuffled(using: &random).map { .end($0, commits: commits[$0]) } + [.fetch]
    }

    /// Repeats a request until it succeeds or its producer is fenced.
    private func ask<Message: RequestMessage>(
        _ request: Message, _ version: Int16, of links: GroupLinks, _ world: SimulatedWorld,
        code: @escaping (Message.Response) -> ErrorCode?,
        done: @escaping (Message.Response, SimulatedWorld) throws(SimulationFailure) -> Void
    ) {
        guard let link = links.toCoordinator(world) else { return }
        isRequesting = true
        link.ask(request, version...version, world) { [unowned self] (response, world) throws(SimulationFailure) in
            isRequesting = false
            let reported: ErrorCode = response.map { code($0) ?? .unknownServerError } ?? .requestTimedOut
            if let response, reported.isNone {
                steps.removeFirst()
                return try done(response, world)
            }
            if case .write = steps.first { isOrderUnknown = true }
            switch reported {
            case .concurrentTransactions, .unstableOffsetCommit, .unknownTopicOrPartition: break
            case _ where reported.isOfCoordinator: links.forgetCoordinator()
            // A clock that was set has made the transaction time out, or a late InitProducerId has fenced it.
            case .producerFenced, .invalidProducerEpoch, .invalidTxnState, .transactionAbortable, .invalidProducerIdMapping:
                steps = [.initialize(0), .initialize(1), .fetch]
                isOrderUnknown = true
                candidates.append(current)
            default: throw SimulationFailure(.safety, "client \(index) is told \(reported) when it asks for \(Message.apiKey)")
            }
        }
        link.flush(world)
    }

    private func initialize(_ id: Int, _ world: SimulatedWorld) {
        let request = InitProducerIdRequest.with {
            $0.transactionalId = coordinators[id].group
            $0.transactionTimeoutMs = 60_000
            $0.producerId = -1
            $0.producerEpoch = -1
        }
        ask(request, 5, of: coordinators[id], world) {
            $0.errorCode
        } done: { [unowned self] (response, _) in
            producers[id] = ProducerIdentity(id: response.producerId, epoch: response.producerEpoch)
        }
    }

    private func write(_ offset: Int64, by id: Int, _ world: SimulatedWorld) {
        let request = TxnOffsetCommitRequest.with {
            $0.transactionalId = coordinators[id].group
            $0.groupId = group.group
            $0.producerId = producers[id].id
            $0.producerEpoch = producers[id].epoch
            $0.topics = [.init(name: topic, partitions: [.with { $0.committedOffset = offset }])]
        }
        ask(request, 5, of: group, world) {
            $0.topics.first?.partitions.first?.errorCode
        } done: { (_, _) in
        }
    }

    private func end(_ id: Int, commits: Bool, _ world: SimulatedWorld) {
        let request = EndTxnRequest.with {
            $0.transactionalId = coordinators[id].group
            $0.committed = commits
            $0.producerId = producers[id].id
            $0.producerEpoch = producers[id].epoch
        }
        ask(request, 5, of: coordinators[id], world) {
            $0.errorCode
        } done: { [unowned self] (response, _) in
            producers[id] = ProducerIdentity(id: response.producerId, epoch: response.producerEpoch)
        }
    }

    private func fetch(_ world: SimulatedWorld) {
        let request = OffsetFetchRequest.with {
            $0.requireStable = true
            $0.groupId = group.group
            $0.topics = [.init(name: topic, partitionIndexes: [0])]
        }
        ask(request, 7, of: group, world) {
            $0.errorCode.isNone ? $0.topics.first?.partitions.first?.errorCode : $0.errorCode
        } done: { [unowned self] (response, world) throws(SimulationFailure) in
            let found = response.topics.first?.partitions.first?.committedOffset ?? -1
            guard found == expected || (isOrderUnknown && candidates.contains(found)) else {
                throw SimulationFailure(.safety, "consumer group \(group.group) has offset \(found), but \(expected) was written last")
            }
            if !isOrderUnknown, candidates.count > 1 { world.saw(.offsetsRaced) }
            current = found
        }
    }
}
