import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import Node
import PrometheusText
import Replication
import ShareDelivery
import Storage
import Synchronization
import TestTraits
import Testing

@testable import Gateway
@testable import ShareGroups
@testable import Simulator

@Suite(.slow) struct ShareLimitScenarioTests {
    @Test func aWaitingWorkerThatHoldsAllLocksDoesNotStopOthers() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createQueue(records: 102, settings: ["share.partition.max.record.locks": "100"])
        let (stuck, other) = (try ScriptedWorker(cluster), try ScriptedWorker(cluster))
        var held = 0
        for _ in 0..<100 where held < 100 { held += try stuck.fetch(max: 500).count }
        let waiting = stuck.beginFetch(waitMilliseconds: 10000)
        try cluster.run(for: .milliseconds(200))
        #expect(try other.fetch(max: 1) == [100])
        #expect(waiting.result?.offsets == nil)
    }

    @Test func aRemovedReplicaFailsItsLeadershipConfirmations() throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.createQueue(records: 1)
        let core = try #require(cluster.core(1))
        let replica = try #require(core.replication.replica(cluster.partition))
        var results: [Bool] = []
        replica.confirmLeadership { results.append($0) }
        try #require(results.isEmpty)
        core.engine.remove(cluster.partition)
        core.replication.remove(cluster.partition, at: core.gateway.shareLeaders.runtime.now)
        replica.confirmLeadership { results.append($0) }
        #expect(results == [false, false])
    }

    @Test func followersChargeTheirDeliveryStateUntilItIsDeleted() throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.createQueue(records: 3)
        let budget = try #require(cluster.core(2)?.gateway.shareLeaders.budget)
        let worker = try ScriptedWorker(cluster)
        try worker.acknowledge(worker.fetch(), .release)
        try cluster.run(until: "the follower has charged the state") { budget.bytes > 0 }
        _ = try cluster.share(.delete(epoch: 2))
        try cluster.run(until: "the follower has freed the state") { budget.bytes == 0 }
    }

    @Test func aFullBudgetRejectsNewSessionsAndGroupsWhileWorkersContinue() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createQueue(records: 3)
        let budget = try #require(cluster.core(1)?.gateway.shareLeaders.budget)
        let (worker, late) = (try ScriptedWorker(cluster), try ScriptedWorker(cluster))
        try worker.fetch(max: 1)
        budget.add(budget.bytesMax)
        let response = try late.finish(late.beginFetch())
        #expect(response.errorCode == .shareSessionLimitReached)
        #expect(response.errorMessage?.hasPrefix(ShareBudget.setting) == true)
        #expect(throws: ErrorCode.groupMaxSizeReached) { try cluster.share(.initialize(epoch: 1, startOffset: 0), of: "others") }
        try worker.acknowledge([0], .accept)
        #expect(try worker.fetch(max: 1) == [1])

        budget.add(-budget.bytesMax)
        budget.addFollowerBytes(budget.bytesMax)
        #expect(budget.isTight)
        #expect(try ScriptedWorker(cluster).fetch() == [2])
    }

    @Test func abandonedGroupsCrowdAPartitionOnlyWhileHalfOfTheMemoryIsFree() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createQueue(records: 1)
        let leaders = try #require(cluster.core(1)?.gateway.shareLeaders)
        for number in 0..<1001 { _ = try cluster.share(.initialize(epoch: 1, startOffset: 0), of: "abandoned-\(number)") }
        leaders.budget.add(leaders.budget.bytesMax / 2)
        #expect(throws: ErrorCode.groupMaxSizeReached) { try cluster.share(.initialize(epoch: 1, startOffset: 0), of: "others") }
        #expect(leaders.limitUsages.compactMap(\.problem?.kind) == [.limitReached])
        #expect(try ScriptedWorker(cluster).fetch() == [0])

        try cluster.run(until: "all groups are inspected") { leaders.reports.contains { $0.fetchedAt != nil } }
        var cores: [CoreReport] = []
        let reported = Mutex<[CoreReport]>([])
        cluster.node(1)?.report { reports in reported.withLock { $0 = reports } }
        try cluster.run(until: "the cores have reported") {
            cores = reported.withLock { $0 }
            return !cores.isEmpty
        }
        var text = MetricsText()
        _ = ShareGroupMetrics.write(cores, into: &text, seriesMax: 1)
        let page = String(buffer: text.buffer)
        #expect(page.contains("group=") && !page.contains("abandoned-"), "the group that fetches keeps its series")
    }

    @Test func aNewLeaderStartsManyGroupsInSlicesAndServesEachAtOnce() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createQueue(records: 1)
        let leaders = try #require(cluster.core(1)?.gateway.shareLeaders)
        for number in 1000..<1600 { _ = try cluster.share(.initialize(epoch: 1, startOffset: 0), of: "abandoned-\(number)") }
        let count = leaders.leaderCount
        leaders.roleChanged(of: cluster.partition)
        #expect(leaders.leaderCount < count)
        #expect(leaders[Name("abandoned-1599"), cluster.partition] != nil)
        try cluster.run(until: "all groups have started") { leaders.leaderCount == count }
        #expect(try ScriptedWorker(cluster).fetch() == [0])
    }

    @Test func aSingleAddressReportsTheSessionLimitOfTheLeader() throws {
        let cluster = try ScriptedCluster(nodes: 3) { ($0.hasSingleAddress, $0.limits.shares.groupSessionsMax) = (true, 1) }
        try cluster.createQueue(records: 2)
        try cluster.run(for: .seconds(1))
        let (worker, other) = (try ScriptedWorker(cluster), try ScriptedWorker(cluster, on: 2))
        #expect(try worker.fetch(max: 1) == [0])
        let response = try other.finish(other.beginFetch())
        #expect(response.errorCode == .shareSessionLimitReached)
        #expect(response.errorMessage == "limits.shares.group-sessions-max allows no further share session on node 1")
    }

    @Test func aFetchForNoRecordsDoesNotWait() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createQueue(records: 1)
        let pending = try ScriptedWorker(cluster).beginFetch(max: 0, waitMilliseconds: 10000)
        try cluster.run(for: .milliseconds(200))
        #expect(pending.result?.offsets == [])
    }
}
