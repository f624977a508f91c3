import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

@testable import GroupCoordinator

struct TestCatalog: GroupCatalog {
    var version: UInt64 = 1
    var settings = ConsumerGroupSettings(assignors: ["range", "uniform"], membersMax: .max, allowsUpgrade: true, allowsDowngrade: true)
    var timing = ConsumerTiming(sessionTimeout: .seconds(45), heartbeatInterval: .seconds(5), assignmentInterval: .zero)
    var topics: [String: AssignedTopic] = [:]
    var standbys = 0
    var initialDelay = Duration.zero
    var partitionMembersMin = 2
    var racks: [String] = []
    var placements: [String: [UInt64]] = [:]
    /// By principal.
    var hidden: [String: Set<String>] = [:]

    var topicCount: Int { topics.count }
    var partitionCount: Int { topics.values.reduce(0) { $0 + Int($1.partitionCount) } }
    var topicNames: [String] { Array(topics.keys) }

    func timing(of group: String) -> ConsumerTiming { timing }
    func topic(named name: String) -> AssignedTopic? { topics[name] }
    func name(ofTopic id: KafkaUUID) -> String? { topics.values.first { $0.id == id }?.name }
    func replicaRacks(ofTopic name: String) -> [UInt64] { placements[name] ?? [] }

    func shareSettings(of group: String) -> ShareMemberSettings {
        ShareMemberSettings(timing: timing, membersMax: settings.membersMax, partitionMembersMin: partitionMembersMin)
    }

    func streamsSettings(of group: String) -> StreamsGroupSettings {
        StreamsGroupSettings(timing: timing, membersMax: settings.membersMax, standbys: standbys, initialDelay: initialDelay)
    }

    func mirrorsOffsets(of group: String, in topic: String) -> Bool { false }

    func describable(_ topics: [String], by principal: String, at address: String) -> [String] {
        topics.filter { hidden[principal]?.contains($0) != true }
    }
}

final class TestMetadata {
    var catalog = TestCatalog()

    func change(_ change: (inout TestCatalog) -> Void) {
        change(&catalog)
        catalog.version += 1
    }

    /// Creates those of the topics that do not exist. A coordinator takes no offsets for others.
    func ensure(_ names: [String]) {
        for name in names where catalog.topics[name] == nil { create(name, partitions: 1) }
    }

    /// Creates the topic with a new id.
    func create(_ name: String, partitions: Int32) {
        change { $0.topics[name] = AssignedTopic(id: KafkaUUID(high: $0.version, low: 7), name: name, partitionCount: partitions) }
    }
}

/// A client's view of one member of the consumer protocol. It sends requests by hand, and takes over what the responses say.
final class TestConsumer {
    typealias Response = ConsumerGroupHeartbeatResponse

    let coordinator: TestCoordinator
    let id: String
    var client: GroupClient
    var instance: String?
    var rack: String?
    var assignor: String?
    var topics: [String] = ["t"]
    var expression: String?
    var rebalanceTimeout: Int32 = 30_000
    var epoch: Int32 = 0
    /// The last assignment that it was told.
    var assigned: [GroupTopicPartition] = []
    /// Responses do not reach it.
    var isDeaf = false

    init(_ coordinator: TestCoordinator, _ id: String, instance: String? = nil, traits: ClientTraits = []) {
        self.coordinator = coordinator
        self.id = id
        self.instance = instance
        let serial = id.utf8.reduce(UInt64(0)) { $0 &* 257 &+ UInt64($1) }
        client = GroupClient(connection: ConnectionID(core: 1, serial: serial), clientID: "client-\(id)", host: "/127.0.0.1")
        client.traits = traits
    }

    var partitions: [Int32] { assigned.map(\.partition) }
    var assignedTopics: Set<String> { Set(assigned.compactMap { coordinator.metadata.catalog.name(ofTopic: $0.topic) }) }

    @discardableResult
    func send(version: Int16 = 1, _ fill: (inout ConsumerGroupHeartbeatRequest) -> Void = { _ in }) -> Answer<Response> {
        var request = ConsumerGroupHeartbeatRequest()
        (request.groupId, request.memberId, request.memberEpoch) = ("g", id, epoch)
        fill(&request)
        let answer = Answer<Response>()
        let reply: Reply<Response> = { [weak self] result in
            answer.reply(result)
            guard let self, !isDeaf, let response = answer.value, response.errorCode.isNone else { return }
            epoch = max(0, response.memberEpoch)
            guard let topics = response.assignment?.topicPartitions else { return }
            assigned = topics.flatMap { topic in topic.partitions.map { GroupTopicPartition(topic: topic.topicId, partition: $0) } }
        }
        coordinator.perform { $0.consumer.heartbeats.heartbeat(request, version: version, from: client, mayHold: true, reply: reply, &$1) }
        return answer
    }

    /// A request with all fields.
    @discardableResult
    func sendFull(version: Int16 = 1, _ change: (inout ConsumerGroupHeartbeatRequest) -> Void = { _ in }) -> Answer<Response> {
        send(version: version) {
            ($0.instanceId, $0.rackId, $0.serverAssignor, $0.rebalanceTimeoutMs) = (instance, rack, assignor, rebalanceTimeout)
            ($0.subscribedTopicNames, $0.subscribedTopicRegex, $0.topicPartitions) = (topics, expression, Self.wire(assigned))
            change(&$0)
        }
    }

    @discardableResult
    func join() -> Answer<Response> {
        (epoch, assigned) = (0, [])
        return sendFull()
    }

    /// Names its partitions as owned.
    @discardableResult
    func acknowledge() -> Answer<Response> { send { $0.topicPartitions = Self.wire(assigned) } }

    @discardableResult
    func leave(epoch: Int32 = -1) -> ErrorCode? { send { ($0.memberEpoch, $0.instanceId) = (epoch, instance) }.value?.errorCode }

    func reconnect() {
        client.connection = ConnectionID(core: 2, serial: client.connection.serial &+ 1 << 32)
        client.connectedAt = coordinator.now
    }

    func close(isProxied: Bool = false) {
        coordinator.logic.connectionClosed(client.connection, member: id, of: "g", at: coordinator.now, isProxied: isProxied)
    }

    func disconnect(isGone: Bool) {
        close()
        coordinator.perform { $0.disconnected(client.connection, member: id, of: "g", closedAt: coordinator.now, isGone: isGone, &$1) }
    }

    func commit(_ partitions: [Int32], epoch: Int32? = nil, version: Int16 = 9) -> ErrorCode? {
        coordinator.commit(partitions, member: id, epoch: epoch ?? self.epoch, version: version)
    }

    static func wire(_ partitions: [GroupTopicPartition]) -> [ConsumerGroupHeartbeatRequest.TopicPartitions] {
        partitions.byTopic.map { run in .with { ($0.topicId, $0.partitions) = (run.topic, run.partitions) } }
    }
}

extension TestCoordinator {
    /// A coordinator with the consumer protocol, in a cluster with the topic `t`.
    static func withTopic(partitions: Int32 = 4, limits: GroupLimits = GroupLimits(), bytesMax: Int = .max)
        -> TestCoordinator
    {
        let coordinator = TestCoordinator(limits: limits, bytesMax: bytesMax)
        coordinator.metadata.create("t", partitions: partitions)
        return coordinator
    }

    var consumerGroup: ConsumerMembership? { committed.groups["g"]?.membership.consumer }

    /// Members that have joined, and have their targets.
    func stableConsumers(_ ids: String..., traits: ClientTraits = [], isStatic: Bool = false) -> [TestConsumer] {
        let members = ids.map { TestConsumer(self, $0, instance: isStatic ? "i-\($0)" : nil) }
        for member in members { member.join() }
        settle(members)
        for member in members { member.client.traits = traits }
        return members
    }

    func settle(_ members: [TestConsumer]) {
        for _ in 0..<4 { for member in members { member.acknowledge() } }
    }

    func commit(_ partitions: [Int32], member: String, epoch: Int32, version: Int16 = 9) -> ErrorCode? {
        var request = OffsetCommitRequest()
        (request.groupId, request.memberId, request.generationIdOrMemberEpoch) = ("g", member, epoch)
        request.topics = [
            .with {
                ($0.name, $0.partitions) = ("t", partitions.map { index in .with { ($0.partitionIndex, $0.committedOffset) = (index, 5) } })
            }
        ]
        let response = Answer<OffsetCommitResponse>()
        let client = GroupClient(connection: ConnectionID(core: 3, serial: 1), clientID: "committer", host: "/127.0.0.1")
        metadata.ensure(request.topics.map(\.name))
        perform { $0.offsets.commit(request, version: version, from: client, reply: response.reply, &$1) }
        return response.value?.topics.first?.partitions.first?.errorCode
    }

    func describeConsumerGroup() -> ConsumerGroupDescribeResponse.DescribedGroup {
        let response = Answer<ConsumerGroupDescribeResponse.DescribedGroup>()
        perform { $0.describeConsumerGroup("g", reply: response.reply, &$1) }
        return response.value ?? ConsumerGroupDescribeResponse.DescribedGroup()
    }
}

// A classic member that speaks the protocol of consumers.
extension TestMember {
    func subscribe(to topics: [String] = ["t"], owning owned: [Int32] = [], protocolName: String = "range") {
        var subscription = ConsumerProtocolSubscription()
        subscription.topics = topics
        subscription.ownedPartitions = [.with { ($0.topic, $0.partitions) = ("t", owned) }]
        protocols = [(protocolName, Bytes(ConsumerProtocolBytes.encode(subscription, version: 3).readableBytesView))]
    }

    static func assignment(_ partitions: [Int32], userData: Bytes? = nil) -> Bytes {
        var assignment = ConsumerProtocolAssignment()
        assignment.assignedPartitions = [.with { ($0.topic, $0.partitions) = ("t", partitions) }]
        assignment.userData = userData.map { ByteBuffer(bytes: $0) }
        return Bytes(ConsumerProtocolBytes.encode(assignment, version: 0).readableBytesView)
    }

    /// Joins a consumer group and syncs.
    /// - Returns: its partitions; nil if a request failed.
    @discardableResult
    func rejoin(owning owned: [Int32] = []) -> [Int32]? {
        subscribe(owning: owned)
        guard enter(join()), let response = sync().value, response.errorCode.isNone else { return nil }
        let parsed = ConsumerProtocolBytes.parse(ConsumerProtocolAssignment.self, from: Bytes(response.assignment.readableBytesView))
        return parsed?.message.assignedPartitions.flatMap(\.partitions)
    }
}
