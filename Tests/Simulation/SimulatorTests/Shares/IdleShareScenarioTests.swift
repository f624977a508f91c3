import ClusterMetadata
import Coordination
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Node
import ShareDelivery
import ShareGroups
import TestTraits
import Testing

@testable import Simulator

/// Sessions with the cluster's partition and 70 empty ones.
@Suite(.slow) struct IdleShareScenarioTests {
    private let cluster: ScriptedCluster
    private let emptyID = KafkaUUID(high: 8, low: 8)
    private let emptyCount: Int32 = 70

    init() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        self.cluster = cluster
        try cluster.createQueue(records: 0)
        let groups = (1...UInt64(emptyCount)).map { RaftGroupID(cluster.partition.rawValue + $0) }
        let partitions = groups.map { PartitionRecord(group: $0, replicas: [NodeID(1)]) }
        try cluster.commit(.createTopic(TopicRecord(name: "empty", id: emptyID, partitions: partitions, configs: [:])))
        try cluster.run(for: .seconds(2))
        let requests = groups.map { ShareStateRequest(group: "workers", partition: $0, operation: .initialize(epoch: 1, startOffset: 0)) }
        let results = try cluster.perform(on: 1) { $0.gateway.shareStates.perform(requests, done: $1) }
        for result in results { _ = try result.get() }
    }

    private func claimCount() throws -> Int { try #require(cluster.core(1)).gateway.shareLeaders.claimCount }

    private func makeWorker() throws -> ScriptedWorker {
        let worker = try ScriptedWorker(cluster)
        var topic = ShareFetchRequest.Topic()
        topic.topicId = emptyID
        topic.partitions = (0..<emptyCount).map { index in .with { $0.partitionIndex = index } }
        worker.joining = [topic]
        try #require(try worker.fetch().isEmpty)
        return worker
    }

    /// Begins a long poll, and proves that it has asked no partition.
    private func beginIdleFetch(of worker: ScriptedWorker) throws -> ScriptedCluster.Pending<ShareFetchResponse> {
        try #require(try worker.fetch().isEmpty)
        let before = try claimCount()
        let pending = worker.beginFetch(waitMilliseconds: 30000)
        try cluster.run(for: .milliseconds(200))
        try #require(try claimCount() == before)
        try #require(pending.result == nil)
        return pending
    }

    @Test func aFetchAsksOnlyThePartitionThatGetsARecord() throws {
        let worker = try makeWorker()
        for offset in Int64(0)..<3 {
            let pending = try beginIdleFetch(of: worker)
            let before = try claimCount()
            try cluster.appendRecords(1)
            try cluster.run(for: .milliseconds(300))
            #expect(pending.result?.offsets == [offset])
            #expect(try claimCount() == before + 1)
            try worker.acknowledge([offset], .accept)
        }
    }

    @Test func aRecordThatAnotherWorkerReleasesIsDelivered() throws {
        let worker = try makeWorker()
        let holder = try makeWorker()
        try cluster.appendRecords(1)
        try #require(try holder.fetch() == [0])
        try #require(try worker.fetch().isEmpty)
        try holder.acknowledge([0], .release)
        #expect(try worker.fetch() == [0])
    }

    @Test(arguments: [false, true]) func aResetOrARedriveWakesAnIdlePartition(isReset: Bool) throws {
        let worker = try makeWorker()
        try cluster.appendRecords(1)
        try #require(try worker.fetch() == [0])
        try worker.acknowledge([0], .reject)
        let pending = try beginIdleFetch(of: worker)
        _ = try cluster.share(isReset ? .reset(epoch: 2, startOffset: 0) : .redrive(offsets: [0], isDryRun: false, isForced: true))
        try cluster.run(for: .milliseconds(300))
        #expect(pending.result?.offsets == [0])
    }

    @Test func aSessionThatAPartitionHasForgottenAsksAgain() throws {
        let pending = try beginIdleFetch(of: try makeWorker())
        try cluster.run(for: .seconds(10))
        for _ in 0..<9 { _ = try makeWorker() }
        try cluster.appendRecords(1)
        try cluster.run(for: .milliseconds(300))
        #expect(pending.result?.offsets == [0])
    }

    @Test func manyWorkersDoNotDisplaceEachOther() throws {
        let first = try makeWorker()
        for _ in 0..<9 { _ = try makeWorker() }
        let before = try claimCount()
        try first.fetch()
        #expect(try claimCount() == before)
    }

    @Test func aChangeOfTheMetadataMakesTheNextFetchAskAgain() throws {
        let worker = try makeWorker()
        let before = try claimCount()
        try cluster.commit(.setGroupConfigs(group: "workers", [ConfigUpdate(name: "share.ordering", value: "key")]))
        try worker.fetch()
        #expect(try claimCount() > before + 1)
    }
}
