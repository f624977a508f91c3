import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import Node
import Replication
import TestTraits
import Testing

@testable import Simulator

/// Quiet groups and topics while the network between the nodes fails.
@Suite(.slow) struct NetworkFaultTests {
    /// Node 1 leads the partition, and its Raft group sleeps.
    private func cluster(nodes: Int = 3, replicas: [Int] = [1, 2, 3], hasSingleAddress: Bool = false) throws -> ScriptedCluster {
        let cluster = try ScriptedCluster(nodes: nodes) { profile in
            profile.limits.groups.shards = 3
            profile.limits.groups.unheardMin = .seconds(2)
            profile.hasSingleAddress = hasSingleAddress
            NetworkDrill.adjust(&profile)
        }
        try cluster.createPartition(on: replicas)
        try cluster.run(for: .seconds(6))
        try #require(cluster.metadata(on: 1)?.featureLevel == FeatureLevel.known.upperBound)
        try #require(cluster.core(1)?.replication.activeLeaderships == [])
        return cluster
    }

    private func drill(_ cluster: ScriptedCluster) throws -> NetworkDrill {
        NetworkDrill(cluster.world, topic: try #require(cluster.metadata(on: 1)?.topics[cluster.world.topics[0].name]))
    }

    private func breakLink(_ one: Int, _ other: Int, _ cluster: ScriptedCluster) {
        LinkFaults(cluster.world).begin(.brokenLink, on: one - 1, partner: other - 1, for: 1_000_000_000_000)
    }

    private func advertisedLeader(on id: Int, _ cluster: ScriptedCluster) -> NodeID? {
        cluster.node(id)?.gateway.liveCluster.leader(of: cluster.partition)?.node
    }

    @Test func aSleepingLeaderWithoutAMajorityStepsDownWithinTwoSeconds() throws {
        let cluster = try cluster()
        cluster.isolate(1)
        try cluster.run(for: .seconds(2))
        #expect(cluster.ledGroups(on: 1).isEmpty)
        #expect(cluster.leader(among: [2, 3]) != nil)
    }

    @Test(arguments: [("librdkafka", false), ("apache-kafka-java", false), ("martlet", true)])
    func anIsolatedNodeThatLeadsNothingServesOnlyTheCommands(software: String, isServed: Bool) throws {
        let cluster = try cluster()
        let link = try cluster.connect(to: 1)
        cluster.isolate(1)
        try cluster.run(for: .seconds(2))
        link.introduce(as: software, version: "1.0", cluster.world)
        link.flush(cluster.world)
        try cluster.run(for: .milliseconds(100))
        #expect(link.answers == (isServed ? 1 : 0) && link.isClosed != isServed)
    }

    @Test func anIsolatedNodeSendsAConsumerBackToTheLoadBalancerAfterOneFetch() throws {
        let cluster = try cluster(hasSingleAddress: true)
        let topic = try #require(cluster.metadata(on: 1)?.topics[cluster.world.topics[0].name])
        let link = try cluster.connect(to: 1)
        cluster.isolate(try #require(link.peer).node + 1)
        try cluster.run(for: .seconds(2))
        var request = FetchRequest()
        (request.maxWaitMs, request.minBytes) = (500, 1)
        request.topics = [FetchRequest.FetchTopic(topicId: topic.id, partitions: [.with { $0.partitionMaxBytes = 1000 }])]
        link.ask(request, 13...13, cluster.world) { _, _ in }
        link.flush(cluster.world)
        try cluster.run(for: .seconds(1))
        #expect(link.answers == 1 && link.isClosed)
    }

    @Test func anIsolatedNodeSendsAProducerBackToTheLoadBalancerAtOnce() throws {
        let cluster = try cluster(hasSingleAddress: true)
        let topic = try #require(cluster.metadata(on: 1)?.topics[cluster.world.topics[0].name])
        let link = try cluster.connect(to: 1)
        cluster.isolate(try #require(link.peer).node + 1)
        try cluster.run(for: .seconds(2))

        var data = ProduceRequest.TopicProduceData()
        data.topicId = topic.id
        data.partitionData = [.with { $0.records = .bytes(ProgressClient.largeBatch(at: cluster.world.queue.now)) }]
        var request = ProduceRequest()
        (request.acks, request.timeoutMs, request.topicData) = (-1, 30_000, [data])
        link.ask(request, 13...13, cluster.world) { _, _ in }
        link.flush(cluster.world)
        try cluster.run(for: .milliseconds(500))
        #expect(link.answers == 1 && link.isClosed)
    }

    @Test func aSleepingLeaderWithAMajorityStaysAsleepWhenAFollowerDies() throws {
        let cluster = try cluster()
        cluster.kill(3)
        try cluster.run(for: .seconds(3))
        #expect(cluster.leader(among: [1]) == 1)
        #expect(cluster.core(1)?.replication.activeLeaderships == [])
    }

    @Test func aLeaderThatBrieflyHeardNobodyIsElectedAgainAtOnce() throws {
        let cluster = try cluster()
        for other in [1, 2] { cluster.world.network.cut(from: other, to: 0) }
        try cluster.run(until: "node 1 steps down") { cluster.leader(among: [1]) == nil }
        cluster.healNetwork()
        try cluster.run(for: .milliseconds(400))
        #expect(cluster.leader(among: [1, 2, 3]) == 1)
    }

    @Test func theNodeThatReachesBothEndsOfABrokenLinkLeads() throws {
        let cluster = try cluster()
        breakLink(1, 2, cluster)
        try cluster.run(for: .seconds(3))
        #expect(cluster.ledGroups(on: 1).isEmpty && cluster.ledGroups(on: 2).isEmpty)
        #expect(cluster.nodeIDs.allSatisfy { advertisedLeader(on: $0, cluster) == NodeID(3) })
        cluster.healNetwork()
        try cluster.run(until: "the preferred leader leads again") { cluster.leader(among: [1]) == 1 }
    }

    @Test func aLeaderThatCannotMoveIsAdvertisedAcrossABrokenLink() throws {
        let cluster = try cluster(replicas: [1])
        breakLink(1, 2, cluster)
        try cluster.run(for: .seconds(3))
        // After a restart, only the third node can tell it.
        cluster.kill(2)
        cluster.start(2)
        try cluster.run(for: .seconds(12))
        #expect(advertisedLeader(on: 2, cluster) == NodeID(1))
        #expect(cluster.node(2)?.nodes.absent == [])
        cluster.kill(1)
        try cluster.run(for: .seconds(1))
        #expect(advertisedLeader(on: 2, cluster) == nil)
    }

    @Test func aNodeThatReachesOnePeerOfFourMovesNoOtherLeadership() throws {
        let cluster = try cluster(nodes: 5)
        for other in [1, 2, 4] { breakLink(5, other, cluster) }
        try cluster.run(for: .seconds(5))
        #expect(cluster.leader(among: [1, 2, 3]) == 1)
        #expect(cluster.ledGroups(on: 5).isEmpty)
    }

    @Test(arguments: LinkFault.allCases, [3, 5]) func quietClientsWorkThroughALastingFault(fault: LinkFault, nodes: Int) throws {
        let cluster = try cluster(nodes: nodes)
        var drill = try drill(cluster)
        try drill.run(fault)
        #expect(cluster.world.coverage[.networkDrilled] == 1)
    }

    @Test(arguments: LinkFault.allCases) func aNodeWhoseNetworkFlapsDoesNotLeadBeforeEachOutage(fault: LinkFault) throws {
        let cluster = try cluster()
        var drill = try drill(cluster)
        try drill.flap(fault)
        #expect(cluster.leader(among: [2, 3]) != nil)
    }

    @Test func twoOwnersWhoseHeartbeatsSucceedBreakTheLaw() throws {
        let second: Int64 = 1_000_000_000
        let owners = ConfirmedOwners(group: "g")
        try owners.confirm(1, owning: [0], sentAt: 0)
        try owners.confirm(2, owning: [0], sentAt: second)
        try owners.confirm(2, owning: [0], sentAt: 9 * second)
        try owners.confirm(1, owning: [0], sentAt: 3 * second)
        #expect(throws: SimulationFailure.self) { try owners.confirm(1, owning: [0], sentAt: 4 * second) }
    }
}
