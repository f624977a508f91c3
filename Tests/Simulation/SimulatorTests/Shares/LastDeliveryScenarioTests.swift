import ClusterMetadata
import Coordination
import Environment
import Gateway
import KafkaProtocol
import Node
import ShareDelivery
import ShareGroups
import Storage
import TestTraits
import Testing

@testable import Simulator

/// One member has sessions on nodes 1 and 2, which lead a partition each. The record on node 1 is due for its last delivery.
@Suite(.slow) struct LastDeliveryScenarioTests {
    private let cluster: ScriptedCluster
    private let first: ScriptedWorker
    private let second: ScriptedWorker

    init() throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.createQueue(records: 1, settings: ["share.delivery.count.limit": "2"])
        let other = RaftGroupID(cluster.partition.rawValue + 1)
        let partitions = [PartitionRecord(group: other, replicas: [NodeID(2)])]
        try cluster.commit(.createTopic(TopicRecord(name: "other", id: KafkaUUID(high: 7, low: 7), partitions: partitions, configs: [:])))
        try cluster.run(for: .seconds(2))
        let request = ShareStateRequest(group: "workers", partition: other, operation: .initialize(epoch: 1, startOffset: 0))
        _ = try cluster.perform(on: 2) { $0.gateway.shareStates.perform([request], done: $1) }[0].get()
        for _ in 0..<3 {
            let batch = try AppendBatch.record()
            _ = try cluster.perform(on: 2) { $0.engine.append(batch, to: other, done: $1) }.get()
        }
        self.cluster = cluster
        first = try ScriptedWorker(cluster, member: "joiner")
        second = try ScriptedWorker(cluster, on: 2, member: "joiner", topic: "other")
        try first.acknowledge(first.fetch(), .release)
    }

    @Test func aLastDeliveryIsTheOnlyRecordThatItsMemberHasFromAnyNode() throws {
        try #require(try second.fetch(max: 1) == [0])
        #expect(try first.fetch() == [])
        try second.acknowledge([0], .accept)
        #expect(try second.fetch() == [])
        try #require(try first.fetch() == [0])
        try cluster.run(for: MemberPauses.duration * 2)
        #expect(try second.fetch() == [])
        #expect(try ScriptedWorker(cluster, on: 2, topic: "other").fetch(max: 1) == [1], "other members go on")
        try first.acknowledge([0], .release)
        #expect(try second.fetch() == [2])
        #expect(try cluster.share().failed == 1)
    }

    @Test func twoLastDeliveriesTakeTurns() throws {
        try second.acknowledge(second.fetch(max: 1), .release)
        let fetches = [first, second].map { $0.beginFetch(waitMilliseconds: 5000) }
        try cluster.run(for: .seconds(1))
        let served = fetches.indices.filter { fetches[$0].result != nil }
        try #require(served.count == 1)
        try [first, second][served[0]].acknowledge([0], .accept)
        #expect(try first.finish(fetches[1 - served[0]]).offsets == [0])
    }

    @Test func aFetchThatKeepsItsMemberFromAcknowledgingEndsAtOnce() throws {
        try #require(try second.fetch() == [0, 1, 2])
        let waiting = second.beginFetch(waitMilliseconds: 10000)
        try #require(try first.fetch() == [])
        #expect(waiting.result?.offsets == [])
    }

    @Test func aPrefetchDoesNotDelayTheAcknowledgementOfALastDelivery() throws {
        try #require(try first.fetch() == [0])
        let waiting = first.beginFetch(waitMilliseconds: 10000)
        try cluster.run(for: .milliseconds(200))
        #expect(waiting.result?.offsets == [])
    }

    @Test func anotherPartitionIsServedBetweenTwoLastDeliveries() throws {
        try #require(try first.fetch() == [0])
        try cluster.appendRecords(1)
        let other = try ScriptedWorker(cluster)
        try other.acknowledge(other.fetch(), .release)
        let waiting = second.beginFetch(waitMilliseconds: 10000)
        try cluster.run(for: .milliseconds(100))
        try first.acknowledge([0], .release)
        #expect(try first.fetch() == [])
        #expect(waiting.result?.offsets == [0, 1, 2])
    }

    @Test func thePauseOfAFailedLeaderExpires() throws {
        try #require(try first.fetch() == [0])
        cluster.kill(1)
        try cluster.run(for: MemberPauses.duration + .seconds(1))
        #expect(try second.fetch() == [0, 1, 2])
    }

    @Test func aMemberThatLeavesWhileItWaitsCostsTheRecordNoDelivery() throws {
        try second.fetch()
        try #require(try first.fetch() == [])
        first.link.hangUp(cluster.world)
        try cluster.run(for: .milliseconds(200))
        #expect(try ScriptedWorker(cluster).fetch() == [0])
    }

    @Test func anUnresponsiveNodeDoesNotStopLastDeliveries() throws {
        cluster.isolate(3)
        #expect(try (0..<8).flatMap { _ in try first.fetch() } == [0])
    }
}
