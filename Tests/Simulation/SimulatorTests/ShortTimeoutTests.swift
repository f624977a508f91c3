import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import TestTraits
import Testing

@testable import Simulator

/// Clients that hang up on the requests that a node delays during a failover.
@Suite(.slow) struct ShortTimeoutTests {
    /// Repeats one request until it succeeds. It reconnects after each timeout.
    private final class Caller: SimulatedClient {
        typealias Send = (ClientLink, SimulatedWorld, _ done: @escaping (_ isSuccess: Bool) -> Void) -> Void

        let name: String
        let timeout: Duration
        private(set) var isIdle = false
        private(set) var timeouts = 0
        private let index: Int
        private let node: Int
        private let send: Send
        private let connection: ClientLink
        private var deadline: Int64?

        init(_ name: String, index: Int, node: Int, timeout: Duration, send: @escaping Send) {
            (self.name, self.index, self.node, self.timeout, self.send) = (name, index, node, timeout, send)
            connection = ClientLink(client: index, random: SeededRandom(seed: 1))
        }

        func link(_ number: UInt64) -> ClientLink? { connection.leads(number) ? connection : nil }
        func finish() {}

        func step(_ world: SimulatedWorld) {
            guard !isIdle else { return }
            world.wake(index, after: 25_000_000)
            if let deadline {
                guard world.queue.now >= deadline else { return }
                if connection.peer != nil { timeouts += 1 }
                self.deadline = nil
                connection.hangUp(world)
            }
            // Behind a single address, an attempt may have reached the frozen node, and would outlast the election.
            if connection.peer == nil { connection.hangUp(world) }
            connection.open(to: node - 1, world)
            guard connection.peer != nil else { return }
            deadline = world.queue.now + timeout.nanosecondsSaturating
            send(connection, world) { [unowned self] isSuccess in (isIdle, deadline) = (isSuccess, nil) }
            connection.flush(world)
        }
    }

    private typealias Call = (name: String, send: Caller.Send)

    private func call<Message: RequestMessage>(
        _ request: Message, _ version: Int16, succeeds: @escaping (Message.Response) -> Bool
    ) -> Call {
        let send: Caller.Send = { link, world, done in
            link.ask(request, version...version, world) { response, _ in done(response.map(succeeds) ?? false) }
        }
        return ("\(Message.apiKey)", send)
    }

    private func calls(topic: String, isForwarded: Bool) -> [Call] {
        guard isForwarded else {
            let metadata = MetadataRequest.with { $0.topics = [.with { $0.name = topic }] }
            return [
                call(metadata, 12) { $0.topics.flatMap(\.partitions).map(\.errorCode) == [.none] },
                call(FindCoordinatorRequest.with { $0.key = "g" }, 3) { $0.errorCode.isNone },
            ]
        }
        var (commit, deletion, producer) = (OffsetCommitRequest(), DeleteRecordsRequest(), InitProducerIdRequest())
        commit.groupId = "g"
        commit.topics = [.with { ($0.name, $0.partitions) = (topic, [.init()]) }]
        deletion.topics = [.with { ($0.name, $0.partitions) = (topic, [.init()]) }]
        (producer.transactionalId, producer.transactionTimeoutMs) = ("p", 60_000)
        return [
            call(commit, 8) { $0.topics.flatMap(\.partitions).map(\.errorCode) == [.none] },
            call(deletion, 2) { $0.topics.flatMap(\.partitions).map(\.errorCode) == [.none] },
            call(producer, 2) { $0.errorCode.isNone },
        ]
    }

    /// Succeeds when each step has succeeded in turn. A step builds its request when it is sent.
    private func sequence(_ name: String, _ steps: [() -> Call]) -> Call {
        var next = 0
        let send: Caller.Send = { link, world, done in
            steps[next]().send(link, world) { isSuccess in
                if isSuccess { next += 1 }
                done(next == steps.count)
            }
        }
        return (name, send)
    }

    /// The second transaction waits for the markers of the first.
    private func transactions(_ id: String, topic: String) -> Call {
        var producer = InitProducerIdResponse()
        let initialize: () -> Call = {
            var request = InitProducerIdRequest()
            request.transactionalId = id
            request.transactionTimeoutMs = 60_000
            return call(request, 2) { response in
                producer = response
                return response.errorCode.isNone
            }
        }
        let addOffsets: () -> Call = {
            var request = AddOffsetsToTxnRequest()
            request.transactionalId = id
            request.groupId = id
            (request.producerId, request.producerEpoch) = (producer.producerId, producer.producerEpoch)
            return call(request, 2) { $0.errorCode.isNone }
        }
        let commitOffsets: () -> Call = {
            var request = TxnOffsetCommitRequest()
            request.transactionalId = id
            request.groupId = id
            (request.producerId, request.producerEpoch) = (producer.producerId, producer.producerEpoch)
            request.topics = [.with { ($0.name, $0.partitions) = (topic, [.init()]) }]
            return call(request, 2) { $0.topics.flatMap(\.partitions).map(\.errorCode) == [.none] }
        }
        let commit: () -> Call = {
            var request = EndTxnRequest()
            request.transactionalId = id
            request.committed = true
            (request.producerId, request.producerEpoch) = (producer.producerId, producer.producerEpoch)
            return call(request, 2) { $0.errorCode.isNone }
        }
        return sequence("transactions", [initialize, addOffsets, commitOffsets, commit, addOffsets, commitOffsets, commit])
    }

    /// The first member of a group waits for further ones.
    private func membership(_ group: String) -> Call {
        var member = ""
        let join: () -> Call = {
            var request = JoinGroupRequest()
            request.groupId = group
            request.memberId = member
            request.sessionTimeoutMs = 30_000
            request.rebalanceTimeoutMs = 30_000
            request.protocolType = "test"
            request.protocols = [.with { $0.name = "test" }]
            return call(request, 5) { response in
                if response.errorCode == .memberIdRequired { member = response.memberId }
                if response.errorCode == .unknownMemberId { member = "" }
                return response.errorCode.isNone
            }
        }
        let leave: () -> Call = {
            let request = LeaveGroupRequest.with { ($0.groupId, $0.memberId) = (group, member) }
            return call(request, 2) { [.none, .unknownMemberId].contains($0.errorCode) }
        }
        return sequence("membership", [join, leave])
    }

    /// - Parameter id: names the topics, groups and transactional id that the calls create.
    private func otherCalls(_ id: String, topic: String) -> [Call] {
        var creation = CreateTopicsRequest()
        creation.topics = [.with { ($0.name, $0.numPartitions, $0.replicationFactor) = ("created-\(id)", 1, 2) }]
        var metadata = MetadataRequest()
        metadata.topics = [.with { $0.name = "used-\(id)" }]
        metadata.allowAutoTopicCreation = true
        var quorum = DescribeQuorumRequest()
        quorum.topics = [.with { ($0.topicName, $0.partitions) = ("__cluster_metadata", [.init()]) }]
        var reset = AlterShareGroupOffsetsRequest()
        reset.groupId = "queue-\(id)"
        reset.topics = [.with { ($0.topic, $0.partitions) = (topic, [.init()]) }]
        return [
            call(creation, 5) { $0.topics.count == 1 && [.none, .topicAlreadyExists].contains($0.topics[0].errorCode) },
            call(metadata, 12) { $0.topics.map(\.errorCode) == [.none] && $0.topics.flatMap(\.partitions).allSatisfy(\.errorCode.isNone) },
            call(quorum, 1) { $0.topics.flatMap(\.partitions).map(\.errorCode) == [.none] },
            call(reset, 0) { $0.topics.flatMap(\.partitions).map(\.errorCode) == [.none] },
            transactions("producer-\(id)", topic: topic),
            membership("group-\(id)"),
        ]
    }

    @Test(arguments: [false, true]) func aRequestThatTimesOutDuringAnElectionSucceedsAfterIt(isForwarded: Bool) throws {
        try checkCallsDuringElection(isForwarded: isForwarded) { _, topic in calls(topic: topic, isForwarded: isForwarded) }
    }

    @Test func topicsGroupsQueuesAndTransactionsWorkWithShortTimeouts() throws {
        try checkCallsDuringElection(isForwarded: true, otherCalls)
    }

    /// One node dies while another stalls for a moment, so that no election can end before that node resumes.
    private func checkCallsDuringElection(isForwarded: Bool, _ calls: (_ id: String, _ topic: String) -> [Call]) throws {
        let cluster = try ScriptedCluster(nodes: 3) { $0.hasSingleAddress = isForwarded }
        try cluster.run(for: .seconds(3))
        let shard = try #require(cluster.metadata(on: 1)?.shards?.group(for: "g"))
        let coordinator = try #require(cluster.nodeIDs.first { cluster.core($0)?.gateway.coordinators[shard]?.isLeading == true })
        let others = cluster.nodeIDs.filter { $0 != coordinator }
        try cluster.createPartition(on: [coordinator] + others)
        // A simulated node opens only when it is seen to be ready, which it is not during the election.
        try cluster.run(until: "the nodes are open") { cluster.world.nodes.allSatisfy { $0.alive?.isOpen ?? false } }
        let entry = others[0]
        cluster.world.freeze(others[1] - 1, for: 400_000_000)
        cluster.kill(coordinator)
        var callers: [Caller] = []
        for (id, timeout) in Traffic.shortTimeouts.enumerated() {
            for (name, send) in calls("\(id)", cluster.world.topics[0].name) {
                let caller = Caller(name, index: cluster.world.clients.count, node: entry, timeout: timeout, send: send)
                cluster.world.add { _, _ in caller }
                callers.append(caller)
            }
        }
        let start = cluster.world.queue.now
        try cluster.run(until: "all requests succeed") { callers.allSatisfy(\.isIdle) }
        #expect(cluster.world.queue.now - start < 5_000_000_000)
        for caller in callers where caller.timeout == .milliseconds(50) {
            #expect(caller.timeouts > 0, "\(caller.name) must have waited")
        }
    }
}
