import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore

/// A member of a share group. It accepts most records, releases or rejects some, sits on a few until their locks have expired, and
/// sometimes closes its sessions or crashes.
final class SimulatedWorker: SimulatedClient {
    private typealias Delivery = DeliveryHistory.Delivery

    private struct Session {
        var epoch: Int32 = 0
        var isRequesting = false
        var held: [(delivery: Delivery, until: Int64)] = []
    }

    /// The Java client throws on any other code for a partition.
    private static let toleratedErrors: [ErrorCode] = [.notLeaderOrFollower, .unknownTopicId, .kafkaStorageError]

    private let index: Int
    private let topic: TopicRecord
    private let history: DeliveryHistory
    private var random: SeededRandom
    private let coordinator: GroupLinks
    private let leaders: ClusterLinks
    /// By node.
    private var sessions: [Session]
    private var incarnation = 0
    private var memberEpoch: Int32 = 0
    private var assigned: [Int32] = []
    private var nextHeartbeat: Int64 = 0
    private var isRetired = false

    let isIdle = true

    init(index: Int, topic: TopicRecord, history: DeliveryHistory, nodes: Int, random: SeededRandom) {
        self.index = index
        self.topic = topic
        self.history = history
        self.random = random
        coordinator = GroupLinks(client: index, group: history.group, nodes: nodes, random: self.random.fork())
        leaders = ClusterLinks(client: index, topics: [topic.name], nodes: nodes, random: self.random.fork())
        sessions = Array(repeating: Session(), count: nodes)
    }

    private var member: String { "worker-\(index)-\(incarnation)" }
    var answers: Int { coordinator.answers + leaders.answers }
    func link(_ connection: UInt64) -> ClientLink? { coordinator.link(connection) ?? leaders.link(connection) }
    func finish() {}

    func retire(_ world: SimulatedWorld) {
        isRetired = true
        crash(world)
    }

    private func crash(_ world: SimulatedWorld) {
        coordinator.hangUp(world)
        leaders.hangUp(world)
        incarnation += 1
        memberEpoch = 0
        assigned = []
        sessions = sessions.map { _ in Session() }
    }

    func step(_ world: SimulatedWorld) {
        guard !isRetired else { return }
        world.wake(index, after: Int64.random(in: 1...60_000_000, using: &random))
        if !world.isCalm, random.chance(0.002) { return crash(world) }
        coordinator.step(world, mayHangUp: false)
        leaders.step(world, mayHangUp: !world.isCalm)
        sendHeartbeat(world)
        for node in sessions.indices where !sessions[node].isRequesting {
            let led = assigned.filter { leaders.leader(of: topic.name, $0)?.node == node }
            guard !led.isEmpty || !sessions[node].held.isEmpty else { continue }
            guard let link = leaders.link(to: node, world) else {
                sessions[node] = Session()
                if random.chance(0.2) { for partition in led { leaders.forgetLeader(of: topic.name, partition) } }
                continue
            }
            if sessions[node].epoch > 0, random.chance(0.3) {
                acknowledge(at: node, link, world)
            } else {
                fetch(led, at: node, link, world)
            }
            sessions[node].isRequesting = true
            link.flush(world)
        }
    }

    private func sendHeartbeat(_ world: SimulatedWorld) {
        guard world.queue.now >= nextHeartbeat, let link = coordinator.toCoordinator(world) else { return }
        var request = ShareGroupHeartbeatRequest()
        request.groupId = history.group
        request.memberId = member
        request.memberEpoch = memberEpoch
        request.subscribedTopicNames = [topic.name]
        request.rackId = nil
        nextHeartbeat = .max
        link.ask(request, 1...1, world) { [unowned self] (response, world) throws(SimulationFailure) in
            nextHeartbeat = world.queue.now + 300_000_000
            guard let response, !response.errorCode.isOfCoordinator else { return coordinator.forgetCoordinator() }
            switch response.errorCode {
            case .none:
                memberEpoch = response.memberEpoch
                assigned = response.assignment?.topicPartitions.flatMap(\.partitions) ?? assigned
            case .unknownMemberId, .fencedMemberEpoch:
                memberEpoch = 0
                assigned = []
            default: throw failure("gets \(response.errorCode) for its heartbeat")
            }
        }
        link.flush(world)
    }

    // MARK: - Requests to the leaders

    /// Decides on the records whose work is done, in the order of their offsets.
    private func takeProcessed(at node: Int, _ world: SimulatedWorld) -> [Delivery] {
        let done = sessions[node].held.filter { $0.until <= world.queue.now }.map(\.delivery).sorted { $0.offset < $1.offset }
        sessions[node].held.removeAll { $0.until <= world.queue.now }
        for delivery in done {
            let verdict: DeliveryHistory.Verdict = random.chance(0.65) ? .accept : random.chance(0.7) ? .release : .reject
            delivery.acknowledgement = (verdict, moment(delivery.partition, world))
        }
        return done
    }

    private func acknowledge(at node: Int, _ link: ClientLink, _ world: SimulatedWorld) {
        let done = takeProcessed(at: node, world)
        let closes = random.chance(0.03)
        var request = ShareAcknowledgeRequest()
        request.groupId = history.group
        request.memberId = member
        request.shareSessionEpoch = closes ? -1 : sessions[node].epoch
        let partitions = Set(done.map(\.partition)).sorted().map { index in
            var partition = ShareAcknowledgeRequest.Partition()
            partition.partitionIndex = index
            partition.acknowledgementBatches = done.filter { $0.partition == index }.map { record in
                .with {
                    $0.firstOffset = record.offset
                    $0.lastOffset = record.offset
                    $0.acknowledgeTypes = Self.types(of: record)
                }
            }
            return partition
        }
        request.topics = [.init(topicId: topic.id, partitions: partitions)]
        link.ask(request, 1...2, world) { [unowned self] (response, world) throws(SimulationFailure) in
            guard try continues(at: node, after: response?.errorCode), let results = response?.topics.flatMap(\.partitions) else { return }
            for record in done { try note(results.first { $0.partitionIndex == record.partition }?.errorCode, for: record, world) }
            if closes { sessions[node] = Session() }
        }
    }

    private func fetch(_ led: [Int32], at node: Int, _ link: ClientLink, _ world: SimulatedWorld) {
        let done = takeProcessed(at: node, world)
        let all = topic.partitions.indices.map { Int32($0) }
        let isStrict = random.chance(0.5)
        var request = ShareFetchRequest()
        request.groupId = history.group
        request.memberId = member
        request.shareSessionEpoch = sessions[node].epoch
        request.maxWaitMs = Int32.random(in: 0...300, using: &random)
        request.maxRecords = Int32.random(in: 1...6, using: &random)
        request.maxBytes = random.chance(0.2) ? 100 : 1 << 20
        request.shareAcquireMode = isStrict ? 1 : 0
        let partitions = Set(led + done.map(\.partition)).sorted().map { index in
            var partition = ShareFetchRequest.Partition()
            partition.partitionIndex = index
            partition.acknowledgementBatches = done.filter { $0.partition == index }.map { record in
                .with {
                    $0.firstOffset = record.offset
                    $0.lastOffset = record.offset
                    $0.acknowledgeTypes = Self.types(of: record)
                }
            }
            return partition
        }
        request.topics = [.init(topicId: topic.id, partitions: partitions)]
        request.forgottenTopicsData = [.init(topicId: topic.id, partitions: all.filter { !led.contains($0) })]
        let requested = all.map { moment($0, world) }
        let limit = isStrict ? Int(request.maxRecords) : .max
        link.ask(request, isStrict ? 2...2 : 1...2, world) { [unowned self] (response, world) throws(SimulationFailure) in
            guard try continues(at: node, after: response?.errorCode), let results = response?.topics.flatMap(\.partitions) else { return }
            for record in done {
                try note(results.first { $0.partitionIndex == record.partition }?.acknowledgeErrorCode, for: record, world)
            }
            let before = history.deliveries.count
            for result in results { try take(result, requested: requested[Int(result.partitionIndex)], at: node, world) }
            if history.deliveries.count - before > limit { throw failure("gets more than its limit of \(limit) records") }
        }
    }

    private static func types(of record: Delivery) -> [Int8] { record.acknowledgement.map { [$0.verdict.rawValue] } ?? [] }

    // MARK: - Responses

    /// - Parameter code: nil if the connection has closed.
    private func continues(at node: Int, after code: ErrorCode?) throws(SimulationFailure) -> Bool {
        guard let code, code != .shareSessionNotFound, code != .invalidShareSessionEpoch else {
            sessions[node] = Session()
            return false
        }
        guard code.isNone else { throw failure("gets \(code)") }
        sessions[node].epoch = sessions[node].epoch + 1
        sessions[node].isRequesting = false
        return true
    }

    private func note(_ code: ErrorCode?, for record: Delivery, _ world: SimulatedWorld) throws(SimulationFailure) {
        guard let code else { throw failure("gets no result for an acknowledgement") }
        switch code {
        case .none: record.confirmed = moment(record.partition, world)
        case .invalidRecordState:
            record.isRefused = true
            world.saw(.lateAcknowledgementRejected)
        default: if !Self.toleratedErrors.contains(code) { throw failure("gets \(code) for an acknowledgement") }
        }
    }

    private func take(_ result: ShareFetchResponse.Partition, requested: DeliveryHistory.Moment, at node: Int, _ world: SimulatedWorld)
        throws(SimulationFailure)
    {
        let partition = result.partitionIndex
        guard result.errorCode.isNone else {
            guard Self.toleratedErrors.contains(result.errorCode) else { throw failure("gets \(result.errorCode) for a partition") }
            return leaders.forgetLeader(of: topic.name, partition)
        }
        let batches: [RecordBatch]
        do throws(RecordsError) { batches = try RecordBatch.all(in: result.records ?? ByteBuffer()) } catch {
            throw failure("gets \(error)")
        }
        for range in result.acquiredRecords {
            for offset in range.firstOffset...range.lastOffset {
                guard batches.count(where: { ($0.header.baseOffset...$0.header.lastOffset).contains(offset) }) == 1 else {
                    throw failure("acquires offset \(offset) without its batch")
                }
                let delivery = Delivery(
                    partition: partition, offset: offset, count: range.deliveryCount, requested: requested,
                    received: moment(partition, world))
                let work = !world.isCalm && random.chance(0.04) ? 2_000_000_000 : Int64.random(in: 0...100_000_000, using: &random)
                history.deliveries.append(delivery)
                sessions[node].held.removeAll { $0.delivery.partition == partition && $0.delivery.offset == offset }
                sessions[node].held.append((delivery, world.queue.now + work))
            }
        }
    }

    private func moment(_ partition: Int32, _ world: SimulatedWorld) -> DeliveryHistory.Moment {
        history.moment(in: topic.partitions[Int(partition)].group, world)
    }

    private func failure(_ text: String) -> SimulationFailure { SimulationFailure(.safety, "\(member) of \(history.group) \(text)") }
}
