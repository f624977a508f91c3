import Environment
import Gateway
import Node
import ShareDelivery
import ShareGroups
import TestTraits
import Testing

@testable import Simulator

@Suite(.slow) struct ShareDeletionScenarioTests {
    private func deleted(in cluster: ScriptedCluster) -> Int64? { cluster.core(1)?.gateway.shareLeaders.reports.first?.deleted }

    @Test func aGroupWithoutWorkersReportsItsDeletedRecordsUntilItIsDeleted() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createQueue(records: 5)
        try cluster.deleteRecords(before: 3)
        try cluster.run(for: .seconds(11))
        let problems = try #require(cluster.node(1)).problems.all
        #expect(problems.map(\.kind) == [.unfinishedRecordsDeleted])
        #expect(problems.first?.text.contains("removed 3 unfinished records of share group \"workers\"") == true)
        _ = try cluster.share(.delete(epoch: 2))
        #expect(cluster.node(1)?.problems.all == [])
    }

    @Test func deletedRecordsLeaveTheWaitingOnesAndHeldOnesCountOnlyWhenReleased() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createQueue(records: 10, settings: ["share.retry.backoff.ms": "600000"])
        let worker = try ScriptedWorker(cluster)
        try #require(try worker.fetch(max: 6) == [0, 1, 2, 3, 4, 5])
        try worker.acknowledge([0], .accept)
        try worker.acknowledge([1, 4, 5], .release)
        try cluster.deleteRecords(before: 5)
        try cluster.run(until: "the waiting records are counted") { deleted(in: cluster) == 2 }
        #expect(try cluster.share().waiting == 1)
        try worker.acknowledge([2], .accept)
        try worker.acknowledge([3], .release)
        #expect(deleted(in: cluster) == 3)
        #expect(try cluster.share().waiting == 1)
    }

    @Test func stateThatIsCreatedAgainStartsAtTheLogStart() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createQueue(records: 3)
        _ = try cluster.share(.delete(epoch: 2))
        try cluster.deleteRecords(before: 2)
        _ = try cluster.share(.initialize(epoch: 3, startOffset: 0))
        let worker = try ScriptedWorker(cluster)
        #expect(try worker.fetch() == [2])
        try worker.acknowledge([2], .accept)
        #expect(deleted(in: cluster) == 0)
    }

    @Test func aResetBelowTheLogStartLosesNothing() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createQueue(records: 3)
        let worker = try ScriptedWorker(cluster)
        try worker.acknowledge(worker.fetch(max: 2), .accept)
        try cluster.deleteRecords(before: 2)
        _ = try cluster.share(.reset(epoch: 2, startOffset: 0))
        #expect(try worker.fetch() == [2])
        try worker.acknowledge([2], .accept)
        #expect(deleted(in: cluster) == 0)
    }
}
