import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import Simulator

/// Clients that hang up on the requests that a node delays during a failover.
@Suite struct ShortTimeoutTests {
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
            connection.open(to: node - 1, world)
            guard connection.peer != nil else { return }
            deadline = world.queue.now + timeout.nanosecondsSaturating
            send(connection, world) { [unowned self] isSuccess in (isIdle, deadline) = (isSuccess, nil) }
            connection.flush(world)
        }
    }

    private func call<Message: RequestMessage>(
        _ request: Message, _ version: Int16, succeeds: @escaping (Message.Response) -> Bool
    ) -> (name: String, send: Caller.Send) {
        let send: Caller.Send = { link, world, done in
            link.ask(request, version...version, world) { response, _ in done(response.map(succeeds) ?? false) }
        }
        return ("\(Message.apiKey)", send)
    }

    private func calls(topic: String, isForwarded: Bool) -> [(name: String, send: Caller.Send)] {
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

    /// One node dies while another stalls for a moment, so that no election can end before that node resumes.
    @Test(arguments: [false, true]) func aRequestThatTimesOutDuringAnElectionSucceedsAfterIt(isForwarded: Bool) throws {
        let cluster = try ScriptedCluster(nodes: 3) { $0.hasSingleAddress = isForwarded }
        try cluster.run(for: .seconds(3))
        let shard = try #require(cluster.metadata(on: 1)?.shards?.group(for: "g"))
        let coordinator = try #require(cluster.nodeIDs.first { cluster.core($0)?.gateway.coordinators[shard]?.isLeading == true })
        let others = cluster.nodeIDs.filter { $0 != coordinator }
        try cluster.createPartition(on: [coordinator] + others)
        let entry = others[0]
        cluster.world.freeze(others[1] - 1, for: 400_000_000)
        cluster.kill(coordinator)
        var callers: [Caller] = []
        for timeout in Traffic.shortTimeouts {
            for (name, send) in calls(topic: cluster.world.topics[0].name, isForwarded: isForwarded) {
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
