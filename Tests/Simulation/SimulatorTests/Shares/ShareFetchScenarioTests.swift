import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Node
import ShareDelivery
import ShareGroups
import Storage
import Synchronization
import TestTraits
import Testing

@testable import Simulator

@Suite(.slow) struct ShareFetchScenarioTests {
    private func report(in cluster: ScriptedCluster) -> SharePartitionReport? { cluster.core(1)?.gateway.shareLeaders.reports.first }

    @Test(arguments: [false, true]) func aFetchWaitsForItsMinimumBytesWithoutLocks(isForwarded: Bool) throws {
        let cluster = try ScriptedCluster(nodes: isForwarded ? 3 : 1) { $0.hasSingleAddress = isForwarded }
        try cluster.createQueue(records: 1)
        try cluster.run(for: .seconds(1))
        let worker = try ScriptedWorker(cluster, on: isForwarded ? 2 : 1)
        let pending = worker.beginFetch(waitMilliseconds: 30000, minBytes: 1000)
        try cluster.run(for: .milliseconds(500))
        try #require(pending.result == nil)
        #expect(report(in: cluster)?.figures.acquired == 0)
        _ = try cluster.append(.record(bytes: 1000), on: 1).get()
        try cluster.run(for: .milliseconds(500))
        #expect(pending.result?.offsets == [0, 1])

        _ = try cluster.append(.record(), on: 1).get()
        #expect(try worker.finish(worker.beginFetch(minBytes: 1000)).offsets == [2], "at the end of its wait a fetch takes what there is")
    }

    @Test(arguments: [(Int16(1), false), (1, true), (2, false), (2, true)])
    func aWorkerOfAnyVersionStartsWithFewRecords(version: Int16, isForwarded: Bool) throws {
        let cluster = try ScriptedCluster(nodes: isForwarded ? 3 : 1) { $0.hasSingleAddress = isForwarded }
        try cluster.createQueue(records: 0)
        let batch = KeyedBatch(changes: (0..<60).map { .init(key: "k", value: "\($0)") }, timestamp: SimulatedClock.epoch)
        _ = try cluster.append(batch.encoded, on: 1).get()
        try cluster.run(for: .seconds(1))
        let worker = try ScriptedWorker(cluster, on: isForwarded ? 2 : 1)
        (worker.version, worker.isStrict) = (version, false)
        #expect(try worker.fetch(max: 50).count == 32)
    }

    @Test(arguments: [false, true]) func anAppendOrAReleaseEndsTheWaitForTheMinimumBytes(isRelease: Bool) throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createQueue(records: 1)
        let (holder, waiting) = (try ScriptedWorker(cluster), try ScriptedWorker(cluster))
        try #require(try holder.fetch() == [0])
        let pending = waiting.beginFetch(waitMilliseconds: 30000, minBytes: 2)
        try cluster.run(for: .milliseconds(100))
        try #require(pending.result == nil)
        if isRelease { try holder.acknowledge([0], .release) } else { try cluster.appendRecords(1) }
        try cluster.run(for: .milliseconds(300))
        #expect(pending.result?.offsets == [isRelease ? 0 : 1])
    }

    @Test func theBacklogOfOneKeyCountsTowardsTheMinimumBytes() throws {
        // The key's queue has four records, and the rest are read again.
        let cluster = try ScriptedCluster(nodes: 1) { $0.limits.shares.orderedRecordsMax = 64 }
        try cluster.createQueue(records: 0, settings: ["share.ordering": "key"])
        let batch = KeyedBatch(changes: (0..<6).map { .init(key: "k", value: "\($0)") }, timestamp: SimulatedClock.epoch)
        _ = try cluster.append(batch.encoded, on: 1).get()
        let worker = try ScriptedWorker(cluster)
        for offset in Int64(0)..<6 {
            let pending = worker.beginFetch(waitMilliseconds: 30000, minBytes: 2)
            try cluster.run(for: .milliseconds(300))
            try #require(pending.result?.offsets == [offset])
            try worker.acknowledge([offset], .accept)
        }
    }

    @Test func aWorkerThatDisconnectsDuringAFetchGivesItsRecordsBackWithoutADelivery() throws {
        let cluster = try ScriptedCluster(nodes: 3)
        cluster.world.network.closesInOrder.store(true, ordering: .relaxed)
        try cluster.createQueue(records: 2)
        let (leaving, staying) = (try ScriptedWorker(cluster), try ScriptedWorker(cluster))
        leaving.link.introduce(as: "apache-kafka-java", version: "4.3.0", cluster.world)
        leaving.link.flush(cluster.world)
        try cluster.run(for: .milliseconds(200))
        // The leader hands records over only when a follower has confirmed that it leads.
        for follower in [1, 2] { cluster.world.network.clog(from: follower, to: 0, for: 40_000_000) }
        _ = leaving.beginFetch()
        try cluster.run(until: "the fetch has acquired the records") { report(in: cluster)?.figures.acquired == 2 }
        leaving.link.hangUp(cluster.world)
        try cluster.run(until: "the locks have ended") { report(in: cluster)?.figures.acquired == 0 }
        #expect(report(in: cluster)?.tally.delivered == 2)
        #expect(report(in: cluster)?.tally.abandoned == 0)

        let response = try staying.finish(staying.beginFetch())
        #expect(response.offsets == [0, 1])
        #expect(response.topics.flatMap(\.partitions).flatMap(\.acquiredRecords).allSatisfy { $0.deliveryCount == 1 })
    }

    @Test func aBacklogThatCannotBeDownloadedDoesNotStopLocalRecords() throws {
        let cluster = try ScriptedCluster.withArchivedRecords()
        _ = try cluster.share(.initialize(epoch: 1, startOffset: 4))
        try cluster.dropLocalCopies()
        cluster.store.intercept { _ in .unavailable("it is down") }
        try cluster.appendRecords(1)
        let worker = try ScriptedWorker(cluster)
        let offsets = try (0..<10).flatMap { _ in try worker.fetch() }
        try #require(offsets == [5])
        try worker.acknowledge([5], .accept)
        cluster.store.intercept(nil)
        try cluster.run(for: .seconds(10))
        #expect(try worker.fetch() + worker.fetch() == [4])
    }
}
