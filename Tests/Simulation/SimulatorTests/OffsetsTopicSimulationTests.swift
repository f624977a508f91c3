import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Node
import Replication
import Storage
import TestTraits
import Testing

@testable import Simulator

@Suite(.slow) struct OffsetsTopicSimulationTests {
    @Test(arguments: [UInt64(2030), 2032])
    func theTopicConvergesThroughFaults(seed: UInt64) throws {
        var simulation = Simulation(seed: seed)
        simulation.nodes = 3
        #expect(try simulation.run().coverage[.offsetsTopicCompared] != nil, "martlet simulate --seeds \(seed) --nodes 3 --trace")
    }

    /// Node 2 is the coordinator. It leads the topic too, or another node does.
    @Test(arguments: [[2, 1, 3], [1, 2, 3]])
    func aNewCoordinatorCausesTheTombstonesThatTheOldOneMissedAndNoOtherRecord(replicas: [Int]) throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.enableOffsetsTopic(on: replicas)
        for group in ["kept", "deleted"] { try cluster.commitOffset(5, of: group) }
        let before = try cluster.awaitCopy()
        try #require(before.count == 4)

        let response = try cluster.ask(DeleteGroupsRequest.with { $0.groupsNames = ["deleted"] }, version: 1, on: 2)
        cluster.kill(2)
        try #require(response.results.map(\.errorCode) == [ErrorCode.none])
        try #require(cluster.replicaEnds == [4, 4], "the deletion is not in the topic")
        let added = try cluster.awaitCopy().dropFirst(before.count)
        #expect(added.map(\.key) == ["deleted simulated-0", "deleted"])
        #expect(added.allSatisfy { $0.value == nil })
    }

    @Test func aCopyThatCannotReachItsCoordinatorIsReportedAndCatchesUp() throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.enableOffsetsTopic(on: [1])
        func isReported() -> Bool { cluster.node(1)?.problems.all.contains { $0.kind.rawValue == "offsets_topic_stalled" } ?? false }
        cluster.isolate(1)
        try cluster.commitOffset(5, of: "g")
        try cluster.run(for: .seconds(25))
        #expect(!isReported())
        try cluster.run(for: .seconds(8))
        #expect(isReported())
        cluster.healNetwork()
        #expect(try cluster.awaitCopy().map(\.key) == ["g simulated-0", "g"])
        try cluster.run(until: "the problem has ended") { !isReported() }
    }
}

extension ScriptedCluster {
    private var offsetsPartition: RaftGroupID? { HealthTruth.newestImage(in: world).partition(OffsetsTopic.name, 0)?.group }

    fileprivate var replicaEnds: [Int64] { offsetsPartition.map { world.replicas(of: $0).map(\.highWatermark) } ?? [] }

    /// Also creates the topic for which groups commit, and waits until node 2 is their coordinator.
    func enableOffsetsTopic(on replicas: [Int]) throws {
        try createPartition(on: [2, 3])
        let update = ConfigUpdate(name: BrokerConfigs.offsetsTopicEnable.name, value: "true")
        try commit(.setBrokerConfigs(node: MetadataImage.clusterDefaults, [update]))
        try run(until: "the topic exists") { metadata(on: 1)?.topics[OffsetsTopic.name] != nil }
        let topic = try #require(metadata(on: 1)?.topics[OffsetsTopic.name])
        try commit(.moveReplicas(topic: topic.id, [ReplicaMove(partition: 0, replicas: replicas.map { NodeID(Int32($0)) })]))
        try run(until: "the topic and the shard have their preferred leaders") {
            metadata(on: 1)?.moves.isEmpty == true && core(replicas[0])?.engine.partition(topic.partitions[0].group)?.isLeading == true
                && core(2)?.gateway.coordinators.all.first?.isLeading == true
        }
    }

    fileprivate func ask<Message: RequestMessage>(_ request: Message, version: Int16, on id: Int) throws -> Message.Response {
        let link = try connect(to: id)
        let pending = Pending<Message.Response>()
        link.ask(request, version...version, world) { (response, _) throws(SimulationFailure) in pending.result = response }
        link.flush(world)
        try run(until: "node \(id) responds") { pending.result != nil }
        return try #require(pending.result)
    }

    fileprivate func commitOffset(_ offset: Int64, of group: String) throws {
        var request = OffsetCommitRequest()
        request.groupId = group
        request.topics = [
            .with {
                $0.name = world.topics[0].name
                $0.partitions = [.with { $0.committedOffset = offset }]
            }
        ]
        try #require(try ask(request, version: 7, on: 2).topics.first?.partitions.first?.errorCode == ErrorCode.none)
    }

    /// Waits until the topic has the state of the coordinators.
    /// - Returns: its records.
    fileprivate func awaitCopy() throws -> [OffsetsTopicCheck.Entry] {
        for _ in 0..<100 where try OffsetsTopicCheck.difference(in: world) != nil { try run(for: .milliseconds(300)) }
        try #require(try OffsetsTopicCheck.difference(in: world) == nil)
        return try OffsetsTopicCheck.records(in: world) ?? []
    }
}
