import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

@testable import Simulator

/// The only member of its group. It fetches all partitions of a topic and commits five times a second, as a librdkafka consumer would.
///
/// Its timeouts are the defaults, which outlast a test. So it leaves an unresponsive coordinator only when Metadata omits that node, and it
/// requests Metadata only after a failed fetch.
final class DefaultConsumer: SimulatedClient {
    private enum Task {
        case metadata
        case findCoordinator
        case membership
        case commit
    }

    private static let millisecond: Int64 = 1_000_000

    let isIdle = true
    let group: String
    /// When its commits succeeded.
    private(set) var commits: [Int64] = []
    /// When its last heartbeat succeeded.
    private(set) var confirmedAt: Int64 = -1
    /// The errors that have cost it its partitions.
    private(set) var losses: [ErrorCode] = []

    private let index: Int
    private let isClassic: Bool
    private let topic: TopicRecord
    private let brokerLinks: [ClientLink]
    private let coordinatorLink: ClientLink
    private var coordinator: Int?
    private var leaders: [Int32: Int] = [:]
    private var listed: Set<Int>
    /// The node that has responded last. It gets the requests that any node can serve.
    private var responsive = 0
    private var isMetadataStale = true
    /// When each task may send its next request; `Int64.max` while one is in flight.
    private var due: [Task: Int64] = [:]
    private var session: ClassicSession
    private var epoch: Int32 = 0
    private var owned: [Int32] = []

    init(index: Int, group: String, isClassic: Bool, topic: TopicRecord, nodes: Int, random: SeededRandom) {
        var random = random
        self.index = index
        self.group = group
        self.isClassic = isClassic
        self.topic = topic
        brokerLinks = (0..<nodes).map { _ in ClientLink(client: index, random: random.fork()) }
        coordinatorLink = ClientLink(client: index, random: random.fork())
        listed = Set(0..<nodes)
        session = ClassicSession(group: group, sessionTimeout: 45_000, rebalanceTimeout: 300_000)
    }

    func link(_ connection: UInt64) -> ClientLink? { (brokerLinks + [coordinatorLink]).first { $0.leads(connection) } }

    func finish() {}

    func step(_ world: SimulatedWorld) {
        world.wake(index, after: 50 * Self.millisecond)
        for node in listed.sorted() where connect(brokerLinks[node], to: node, world) && brokerLinks[node].openCount == 0 {
            if node == responsive, isMetadataStale, begin(.metadata, world) { requestMetadata(brokerLinks[node], world) }
            if node == responsive, coordinator == nil, begin(.findCoordinator, world) { findCoordinator(brokerLinks[node], world) }
            if brokerLinks[node].openCount == 0 { fetch(from: node, world) }
        }
        if brokerLinks[responsive].peer == nil { responsive = (responsive + 1) % brokerLinks.count }
        if let coordinator, connect(coordinatorLink, to: coordinator, world) {
            if begin(.membership, world) { keepMembership(world) }
            if !owned.isEmpty, begin(.commit, world) { commit(world) }
        } else if coordinator != nil, begin(.findCoordinator, world) {
            // It cannot connect to the coordinator, and looks for another meanwhile.
            findCoordinator(brokerLinks[responsive], world)
        }
        for link in brokerLinks + [coordinatorLink] { link.flush(world) }
    }

    /// - Returns: whether the connection is established.
    private func connect(_ link: ClientLink, to node: Int, _ world: SimulatedWorld) -> Bool {
        link.open(to: node, world)
        guard link.peer != nil else { return false }
        link.introduce(as: "librdkafka", version: "2.16.0", world)
        return true
    }

    private func begin(_ task: Task, _ world: SimulatedWorld) -> Bool {
        guard world.queue.now >= due[task, default: 0] else { return false }
        due[task] = .max
        return true
    }

    private func end(_ task: Task, pauseMilliseconds: Int64 = 100, _ world: SimulatedWorld) {
        due[task] = world.queue.now + pauseMilliseconds * Self.millisecond
    }

    // MARK: - Brokers

    private func requestMetadata(_ link: ClientLink, _ world: SimulatedWorld) {
        isMetadataStale = false
        // librdkafka forces a refresh after each failed fetch, even if an earlier one still waits for an unresponsive node.
        end(.metadata, world)
        link.ask(MetadataRequest.with { $0.topics = [.with { $0.name = topic.name }] }, 12...12, world) { [unowned self] response, world in
            guard let response else { return isMetadataStale = true }
            listed = Set(response.brokers.map { NodeID($0.nodeId).linkIndex })
            for node in brokerLinks.indices where !listed.contains(node) { brokerLinks[node].hangUp(world) }
            if let coordinator, !listed.contains(coordinator) { use(coordinator: nil, world) }
            for partition in response.topics.flatMap(\.partitions) {
                leaders[partition.partitionIndex] = partition.leaderId > 0 ? NodeID(partition.leaderId).linkIndex : nil
            }
            if leaders.count < topic.partitions.count || leaders.values.contains(where: { brokerLinks[$0].peer == nil }) {
                isMetadataStale = true
            }
        }
    }

    private func fetch(from node: Int, _ world: SimulatedWorld) {
        let partitions = leaders.filter { $0.value == node }.keys.sorted().map { partition in
            FetchRequest.FetchPartition.with {
                $0.partition = partition
                $0.partitionMaxBytes = 1 << 20
            }
        }
        guard !partitions.isEmpty else { return }
        var request = FetchRequest()
        request.maxWaitMs = 500
        request.minBytes = 1
        request.topics = [FetchRequest.FetchTopic(topicId: topic.id, partitions: partitions)]
        brokerLinks[node].ask(request, 15...15, world) { [unowned self] response, _ in
            guard let response else { return isMetadataStale = true }
            responsive = node
            if response.responses.flatMap(\.partitions).contains(where: { $0.errorCode != .none }) { isMetadataStale = true }
        }
    }

    private func findCoordinator(_ link: ClientLink, _ world: SimulatedWorld) {
        guard link.peer != nil else { return end(.findCoordinator, world) }
        link.ask(FindCoordinatorRequest.with { $0.key = group }, 2...2, world) { [unowned self] response, world in
            end(.findCoordinator, world)
            if let response, response.errorCode == .none { use(coordinator: NodeID(response.nodeId).linkIndex, world) }
        }
    }

    private func use(coordinator node: Int?, _ world: SimulatedWorld) {
        guard node != coordinator else { return }
        coordinator = node
        coordinatorLink.hangUp(world)
    }

    // MARK: - The group

    private func keepMembership(_ world: SimulatedWorld) {
        guard isClassic else { return sendConsumerHeartbeat(world) }
        switch session.phase {
        case .joining:
            let request = session.joinRequest(subscription: [PartitionPlace]().subscription)
            coordinatorLink.ask(request, 5...5, world) { [unowned self] response, world in
                end(.membership, world)
                if let response, session.acceptMemberID(from: response) { return }
                guard succeeded(response?.errorCode, world), let response else { return }
                session.enter(response, dealing: topic.partitions.indices.map { UInt8($0) }) { ByteBuffer(bytes: $1) }
            }
        case .syncing:
            coordinatorLink.ask(session.syncRequest, 3...3, world) { [unowned self] response, world in
                end(.membership, world)
                guard succeeded(response?.errorCode, world), let response else { return }
                owned = response.assignment.readableBytesView.map { Int32($0) }
                session.phase = .stable
            }
        case .stable:
            coordinatorLink.ask(session.heartbeatRequest, 3...3, world) { [unowned self] response, world in
                end(.membership, pauseMilliseconds: 3000, world)
                if succeeded(response?.errorCode, world) { confirmedAt = world.queue.now }
            }
        }
    }

    private func sendConsumerHeartbeat(_ world: SimulatedWorld) {
        var request = ConsumerGroupHeartbeatRequest()
        request.groupId = group
        request.memberId = "member-\(index)"
        request.memberEpoch = epoch
        request.rebalanceTimeoutMs = session.rebalanceTimeout
        request.subscribedTopicNames = [topic.name]
        request.topicPartitions = owned.isEmpty ? [] : [.init(topicId: topic.id, partitions: owned)]
        coordinatorLink.ask(request, 1...1, world) { [unowned self] response, world in
            guard succeeded(response?.errorCode, world), let response else { return end(.membership, world) }
            end(.membership, pauseMilliseconds: Int64(response.heartbeatIntervalMs), world)
            confirmedAt = world.queue.now
            epoch = response.memberEpoch
            guard let assigned = response.assignment?.topicPartitions.flatMap(\.partitions) else { return }
            if !Set(owned).isSubset(of: assigned) { losses.append(.none) }
            owned = assigned
        }
    }

    private func commit(_ world: SimulatedWorld) {
        var request = OffsetCommitRequest()
        request.groupId = group
        request.memberId = isClassic ? session.memberID : "member-\(index)"
        request.generationIdOrMemberEpoch = isClassic ? session.generation : epoch
        let offset = Int64(commits.count)
        request.topics = [.with { ($0.name, $0.partitions) = (topic.name, [.with { $0.committedOffset = offset }]) }]
        coordinatorLink.ask(request, 9...9, world) { [unowned self] response, world in
            end(.commit, pauseMilliseconds: 200, world)
            if succeeded(response?.topics.first?.partitions.first?.errorCode, world) { commits.append(world.queue.now) }
        }
    }

    /// Handles a response of the coordinator.
    /// - Parameter code: nil if the connection has closed.
    private func succeeded(_ code: ErrorCode?, _ world: SimulatedWorld) -> Bool {
        guard let code else { return false }
        if code.isOfCoordinator { use(coordinator: nil, world) } else if code != .none { losses.append(code) }
        return code == .none
    }
}
