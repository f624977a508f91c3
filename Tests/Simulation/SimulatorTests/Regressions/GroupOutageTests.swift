import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import TestTraits
import Testing

@testable import Simulator

/// Consumer groups while their coordinator, or the path to it, is away.
@Suite(.slow) struct GroupOutageTests {
    static let marks: Set<Coverage> = [.offsetEndedWithTopic, .balancerRestarted]

    private func send<Message: RequestMessage>(_ request: Message, _ version: Int16, on link: ClientLink, _ cluster: ScriptedCluster) throws
        -> Message.Response
    {
        let pending = ScriptedCluster.Pending<Message.Response>()
        link.ask(request, version...version, cluster.world) { response, _ in pending.result = response }
        link.flush(cluster.world)
        try cluster.run(until: "the node responds") { pending.result != nil }
        return try #require(pending.result)
    }

    @Test func aTopicThatIsRecreatedWhileItsCoordinatorIsFrozenInheritsNoOffset() throws {
        let cluster = try ScriptedCluster(nodes: 3) { $0.limits.groups.shards = 3 }
        try cluster.createPartition(on: [1, 2, 3])
        try cluster.run(for: .seconds(3))
        func coordinator(of group: String, except frozen: Int = 0) -> Int? {
            guard let shard = cluster.metadata(on: 1)?.shards?.group(for: group) else { return nil }
            return cluster.nodeIDs.first { $0 != frozen && cluster.core($0)?.gateway.coordinators[shard]?.isLeading == true }
        }
        let controller = try #require(cluster.nodeIDs.first { cluster.core($0)?.gateway.controller?.isLeading == true })
        let group = try #require(["a", "b", "c"].first { coordinator(of: $0, except: controller) != nil })
        let (frozen, old) = (try #require(coordinator(of: group)), cluster.world.topics[0])
        var (commit, fetch) = (OffsetCommitRequest(), OffsetFetchRequest())
        (commit.groupId, fetch.groupId) = (group, group)
        commit.topics = [.with { ($0.name, $0.partitions) = (old.name, [.with { $0.committedOffset = 100 }]) }]
        fetch.topics = [.with { ($0.name, $0.partitionIndexes) = (old.name, [0]) }]
        #expect(try send(commit, 8, on: cluster.connect(to: frozen), cluster).topics[0].partitions[0].errorCode.isNone)

        cluster.world.freeze(frozen - 1, for: 10_000_000_000)
        try cluster.commit(.deleteTopic(id: old.id), on: controller)
        let partition = PartitionRecord(group: try #require(cluster.metadata(on: controller)).nextGroup, replicas: [NodeID(1)])
        let new = TopicRecord(name: old.name, id: KafkaUUID(high: 5, low: 5), partitions: [partition], configs: [:])
        try cluster.commit(.createTopic(new), on: controller)
        #expect(coordinator(of: group, except: frozen) == nil, "no coordinator has seen the deletion")
        try cluster.run(for: .seconds(3))
        let link = try cluster.connect(to: try #require(coordinator(of: group, except: frozen)))
        #expect(try send(fetch, 7, on: link, cluster).topics.flatMap(\.partitions).map(\.committedOffset) == [-1])
    }

    @Test(arguments: [1, 3]) func ofThreeMembersOnlyOneThatDisconnectsAloneIsRemoved(disconnected: Int) throws {
        let cluster = try ScriptedCluster(nodes: 1) {
            // The simulator's sessions last 4 s.
            ($0.limits.groups.disconnectGrace, $0.limits.groups.reconnectWait) = (.seconds(1), .seconds(1))
            $0.limits.groups.disconnectReturn = .zero
        }
        try cluster.run(for: .seconds(3))
        let links = try (0..<3).map { _ in try cluster.connect(to: 1) }
        func heartbeat(_ member: Int) throws {
            var request = ConsumerGroupHeartbeatRequest()
            (request.groupId, request.memberId, request.rebalanceTimeoutMs) = ("g", "m\(member)", 30_000)
            (request.subscribedTopicNames, request.topicPartitions) = ([], [])
            #expect(try send(request, 1, on: links[member], cluster).errorCode.isNone)
        }
        for member in 0..<3 { try heartbeat(member) }
        for link in links.prefix(disconnected) { link.hangUp(cluster.world) }
        for _ in 0..<7 {
            try cluster.run(for: .milliseconds(500))
            for member in disconnected..<3 { try heartbeat(member) }
        }
        let described = try send(ConsumerGroupDescribeRequest.with { $0.groupIds = ["g"] }, 1, on: cluster.connect(to: 1), cluster)
        #expect(described.groups.first?.members.count == (disconnected == 1 ? 2 : 3))
    }

    @Test func membersAndOffsetsSurviveRandomFaultsBehindALoadBalancer() throws {
        var reached: Set<Coverage> = []
        for seed in UInt64(1)...6 {
            let world = SimulatedWorld(seed: seed) { profile in
                profile.resize(to: 3)
                (profile.producers, profile.consumers, profile.wireClients, profile.producePause) = (1, 0, 0, .milliseconds(500))
                (profile.traffic, profile.edgeCases, profile.hasBitRot) = (.none, [.recreatedTopics], false)
                SickDisks.adjust(&profile, isOn: false)
                profile.limits.groups.shards = 2
                profile.useSingleAddress(seed: seed)
                profile.traffic.groups = GroupTraffic(groups: 0, committers: 0, keepers: 0, admins: 0)
                profile.traffic.groups.consumerGroups = ProtocolMix.all(forSeed: seed * 8)
            }
            defer { world.end() }
            #expect(throws: Never.self, "seed \(seed)") { try world.live() }
            reached.formUnion(world.coverage.keys)
        }
        #expect(Self.marks.subtracting(reached).isEmpty)
    }
}
